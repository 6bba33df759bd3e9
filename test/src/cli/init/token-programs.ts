import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { userConfigWarnings, validAcl } from '../../../../adapters/simulator/cluster/user-config.ts';
import type { Simulator } from '../../../../adapters/simulator/index.ts';

/**
 * Runs a script in a real shell, with a `pveum` that lists the simulator's tokens and rights. The changes that the
 * script asked for are then made there. As in Proxmox, a deleted token leaves its rights, and warnings of them.
 */
export function runWithPveum(script: string, simulator: Simulator, folder: string, tokenPolicy?: object): string {
  const { state } = simulator.world;
  const options = JSON.stringify({ 'token-policy': tokenPolicy });
  writeFileSync(join(folder, 'pvesh'), `#!/bin/sh\necho '${options}'\n`, { mode: 0o755 });
  const secret = randomUUID();
  const tokens = [...state.tokens.values()].map(({ tokenid, expire, privsep }) => ({
    tokenid,
    expire,
    privsep: +privsep,
  }));
  const acl = validAcl(state).map(({ path, role, ugid, propagate }) => ({
    path,
    roleid: role,
    ugid,
    propagate: +propagate,
  }));
  const { printed, calls } = runWithProgram(
    script,
    folder,
    'pveum',
    {
      'user list': JSON.stringify([{ userid: 'bascule@pve' }]),
      'user token list': JSON.stringify(tokens),
      'acl list': JSON.stringify(acl),
      'user token add': JSON.stringify({ value: secret }),
    },
    userConfigWarnings(state),
  );
  for (const call of calls) {
    const [, , path = '', user = '', tokenid = ''] = call.split(' ');
    const option = (name: string) => new RegExp(`--${name} (\\S+)`).exec(call)?.[1] ?? '';
    const id = `${user}!${tokenid}`;
    if (!call.includes(' list ')) state.acl = validAcl(state);
    if (call.startsWith('user token add'))
      state.tokens.set(id, {
        id,
        user,
        tokenid,
        secret,
        privsep: option('privsep') !== '0',
        expire: +option('expire'),
      });
    if (call.startsWith('role add')) state.roles.set(path, { privs: option('privs').split(','), special: false });
    if (call.startsWith('acl modify'))
      state.acl.push({ path, role: option('roles'), ugid: option('tokens'), propagate: option('propagate') !== '0' });
    if (call.startsWith('acl delete'))
      state.acl = state.acl.filter(
        (entry) => entry.path !== path || entry.role !== option('roles') || entry.ugid !== option('tokens'),
      );
    if (call.startsWith('user token remove')) state.tokens.delete(id);
  }
  return printed;
}

/** The program prints the answer whose key its arguments begin with. */
export function runWithProgram(
  script: string,
  folder: string,
  name: string,
  answers: Record<string, string> = {},
  warnings: readonly string[] = [],
) {
  const log = join(folder, 'calls');
  const cases = Object.entries(answers).map(([start, answer]) => `'${start}'*) echo '${answer}' ;;`);
  const warn = warnings.map((warning) => `echo "${warning}" >&2\n`).join('');
  writeFileSync(log, '');
  writeFileSync(
    join(folder, name),
    `#!/bin/sh\n${warn}echo "$*" >> '${log}'\ncase "$*" in ${cases.join('\n')} esac\n`,
    {
      mode: 0o755,
    },
  );
  const env = { PATH: `${folder}:${process.env['PATH']}`, HOME: folder };
  const printed = execFileSync('sh', { input: script, env, encoding: 'utf8', stdio: 'pipe' });
  return { printed, calls: readFileSync(log, 'utf8').split('\n').slice(0, -1) };
}
