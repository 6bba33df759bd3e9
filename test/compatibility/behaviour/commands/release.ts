import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { TODAY } from '../recordings.ts';

/** The parts of a release that the recorder uses. Their types are today's, and hold for every recorded release so far. */
export async function loadRelease(root: string) {
  const load = <M>(path: string) => import(pathToFileURL(join(root, path)).href) as Promise<M>;
  return {
    ...(await load<typeof import('../../../../src/app.ts')>('src/app.ts')),
    ...(await load<typeof import('../../../../src/cli/connect-ssh.ts')>('src/cli/connect-ssh.ts')),
    ...(await load<typeof import('../../../../src/config/schema.ts')>('src/config/schema.ts')),
    ...(await load<typeof import('../../../../src/config/wanted-allowances.ts')>('src/config/wanted-allowances.ts')),
    ...(await load<typeof import('../../../../src/core/clock.ts')>('src/core/clock.ts')),
    ...(await load<typeof import('../../../../src/core/log.ts')>('src/core/log.ts')),
    ...(await load<typeof import('../../../../src/access/plan-aspects.ts')>('src/access/plan-aspects.ts')),
    ...(await load<typeof import('../../../../handlers/index.ts')>('handlers/index.ts')),
    ...(await load<typeof import('../../../../policies/judge.ts')>('policies/judge.ts')),
    ...(await load<typeof import('../../../../policies/entities.ts')>('policies/entities.ts')),
    ...(await load<typeof import('../../../../adapters/store/index.ts')>('adapters/store/index.ts')),
    ...(await load<typeof import('../../../../adapters/ssh/agent/program.ts')>('adapters/ssh/agent/program.ts')),
    ...(await load<typeof import('../../../../adapters/proxmox/roles.ts')>('adapters/proxmox/roles.ts')),
    isToday: root === TODAY,
  };
}

export type Release = Awaited<ReturnType<typeof loadRelease>>;
