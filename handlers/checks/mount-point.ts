import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { GuestDetail } from '../../src/core/cluster/cluster.ts';
import { fail, refusingAs } from '../../src/core/failure.ts';
import type { FileFacts } from '../../src/core/node-program/nodes.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { cardText } from '../../src/core/text/card-text.ts';
import { type Attempt, answerOf, attempt } from '../cluster/reading/attempt.ts';
import { refuseForObstacle, stoppedContainerObstacle } from '../file/restore/obstacles.ts';
import { refusalTitleFor } from './changes/guests.ts';

/** Proxmox mounts a new disk over whatever is at its path, at once and without a word (pve-container 6.1, source). */
export const mountPointCheck = defineCheck({
  name: 'mount-point',
  kinds: ['add-disk', 'attach-disk'],
  concerns: (change) => change.path !== undefined && (change.kind === 'add-disk' || change.replaces === undefined),
  async inspect(changes, context) {
    return { risks: (await Promise.all(changes.map((change) => checkPath(change, context)))).flat() };
  },
});

/** Every container has files in these, so they need no look. */
const SYSTEM_FOLDER = /^\/(bin|etc|lib|lib64|sbin|usr|usr\/(bin|lib|sbin|share)|var|var\/lib|var\/log)$/;

const CHOOSE_ANOTHER = 'choose a new folder as path:, and move the data there afterwards';

async function checkPath(
  { kind, path, vmid }: ChangeOf<'add-disk' | 'attach-disk'>,
  context: CheckContext,
): Promise<readonly PlanDanger[]> {
  const guest = context.configured(vmid);
  if (!guest || path === undefined) return [];
  const refuse = (why: string) =>
    fail('conflict', { what: refusalTitleFor(guest, context), why, next: CHOOSE_ANOTHER });
  const mounts = [...guest.volumes, ...(guest.next?.volumes ?? [])];
  const hidden = mounts.find(({ mountpoint = '' }) => `/${mountpoint}/`.replace(/\/+/g, '/').startsWith(`${path}/`));
  if (hidden) refuse(`Disk ${hidden.key} is mounted at ${hidden.mountpoint ?? path}, and the new disk would hide it`);
  if (SYSTEM_FOLDER.test(path)) refuse(`${path} holds the guest’s system, and the new disk would hide that`);
  const seen = await lookAtPath(guest, path, context);
  if ('failed' in seen) {
    // A disk that is attached again may hold the data without which the container should not start.
    if (kind === 'add-disk' && (await canLookOnceItRuns(guest, path, context))) {
      const { next, offers } = stoppedContainerObstacle(guest);
      const why = `The container is stopped, and only while it runs can Bascule see whether the new disk would hide files at ${path}`;
      refusingAs(refusalTitleFor(guest, context), () =>
        refuseForObstacle({ why, next: cardText`${next}, and ask again`, offers }),
      );
    }
    const says = `Whether ${path} is empty is not known: ${seen.failed}. The new disk hides all that is there, also from backups.`;
    return [{ code: 'mount-point-unknown', says, vmid }];
  }
  if (!seen.value) return [];
  if (seen.value.type !== 'directory') refuse(`${path} exists, and is not a folder`);
  if (seen.value.entries !== 0) refuse(`${path} is not empty, and the new disk would hide what is in it`);
  return [];
}

/** Outside ZFS, the node reaches the files of a container only while that runs. */
async function canLookOnceItRuns(guest: GuestDetail, path: string, { nodes }: CheckContext): Promise<boolean> {
  const { node, status, template, vmid } = guest;
  if (status !== 'stopped' || template || !nodes.has(node)) return false;
  return answerOf(await attempt(() => nodes.versions(node, vmid, { path })))?.stopped === true;
}

/** The value is undefined where the node saw that nothing is at the path. */
async function lookAtPath(
  { node, vmid }: GuestDetail,
  path: string,
  { nodes }: CheckContext,
): Promise<Attempt<FileFacts | undefined>> {
  if (!nodes.has(node)) return { failed: `the bot has no node account on ${node}` };
  const seen = await attempt(() => nodes.stat(node, vmid, { path }, 'live'));
  return 'failed' in seen && seen.reason === 'no-such-path' ? { value: undefined } : seen;
}
