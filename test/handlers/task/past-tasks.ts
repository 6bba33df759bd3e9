import type { Name, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { sitePolicy } from '../site-policy.ts';

const POLICY = `@id("site.oscar-sees-his-own")
forbid (principal == Person::"oscar", action == Action::"guest.see", resource is Guest) unless { resource.vmid == 110 };`;

const BACKUP_LOG = [
  'INFO: starting new backup job: vzdump 104 110 --storage backups --mode snapshot',
  'INFO: Starting Backup of VM 104 (lxc)',
  'INFO: CT Name: mongodb',
  'INFO: hook: DB_PASSWORD=hunter2secret',
  'ERROR: Backup of VM 104 failed - CT is locked (snapshot)',
  'INFO: Starting Backup of VM 110 (lxc)',
  'INFO: CT Name: metabase',
  'INFO: zstd: error 70 : Write error : cannot write block : No space left on device',
  "ERROR: Backup of VM 110 failed - command 'set -o pipefail && tar cpf - | zstd' failed: exit code 70",
  'INFO: Backup job finished with errors',
];

/** A backup job and the start of CT 104 have failed. Oscar sees only CT 110. */
export async function openWithPastTasks(pve: WorldOptions['pve']) {
  const world = await openTestWorld({ pve, config: sitePolicy(POLICY) });

  async function pastTask(type: string, id: string, log: readonly string[], exitstatus: string): Promise<string> {
    const { tasks } = world.simulator;
    const upid = await new Promise<string>((resolve) => {
      const started = tasks.start(
        { node: 'ovh1', type, id },
        async () => {},
        () => resolve(started),
      );
    });
    Object.assign(tasks.find(upid)!, { log: [...log, `TASK ERROR: ${exitstatus}`], exitstatus });
    return upid;
  }

  async function answer(who: Name, line: string, ...parts: string[]): Promise<string> {
    await world[who].says(line);
    return world[who].reads(...parts);
  }

  const backup = await pastTask('vzdump', '', BACKUP_LOG, 'job errors');
  const flood = Array.from({ length: 25_000 }, (_, index) => `line ${index}`);
  const cause = 'run_buffer: 571 Script exited: Permission denied';
  const ofHiddenGuest = await pastTask('vzstart', '104', [cause, ...flood], "startup for container '104' failed");
  return { world, backup, ofHiddenGuest, pastTask, answer };
}
