import { CLUSTER_OPTION } from '../commands/registry.ts';
import type { GuestDetail } from '../core/cluster/cluster.ts';
import { Failed } from '../core/failure.ts';
import { throughLogin } from '../core/plans/leftover-lines.ts';
import { guestLabel } from '../core/pve/guest-label.ts';
import { formatCommandLine } from '../core/text/format-command-line.ts';
import type { SelftestParts } from './parts.ts';
import type { CommandOrder, SelftestLeftover, SelftestProgress } from './progress.ts';
import { SelftestResources } from './resources.ts';

/**
 * Lists what still exists of all that a selftest has made, in the order of removal. Snapshots, replication and replicas
 * go with the container. Throws Failed while the cluster cannot tell whether the selftest's guests exist.
 */
export async function findSelftestLeftovers(
  progress: SelftestProgress,
  stop: string,
  parts: SelftestParts,
): Promise<readonly SelftestLeftover[]> {
  const made = new SelftestResources(progress, parts);
  const clusterOption: Record<string, string> = {};
  if (parts.clusters.size > 1) clusterOption[CLUSTER_OPTION] = progress.site.cluster;
  const chatLine = ({ command, options }: CommandOrder) =>
    `{root}${formatCommandLine(command, { ...options, ...clusterOption })}`;
  const [container, copy] = await Promise.all([made.guest('create'), made.guest('restore')]);
  const search = { made, progress, container, chatLine, stop };
  const lists = await Promise.all([
    orUnknown('its SSH access', accessLeftovers(search)),
    orUnknown('its copy', guestLeftovers('restore', copy, search)),
    orUnknown('its backup', backupLeftovers(search)),
    orUnknown('its container', guestLeftovers('create', container, search)),
    orUnknown('backups that a job made of it', jobBackups('create', container, search)),
    orUnknown('backups that a job made of its copy', jobBackups('restore', copy, search)),
  ]);
  const login = parts.config.clusters[progress.site.cluster]?.admin?.login;
  return lists.flat().map((found) => ({ ...found, lines: found.lines.map((line) => throughLogin(line, login)) }));
}

export const unknownLeftover = (what: string, why: string): SelftestLeftover => ({
  kind: 'unknown',
  says: `Perhaps ${what}, which could not be looked for: ${why}`,
  lines: ['run bascule selftest again once that works'],
});

/** A node or storage that does not answer must not keep the rest from being removed. */
async function orUnknown(
  what: string,
  lookup: Promise<readonly SelftestLeftover[]>,
): Promise<readonly SelftestLeftover[]> {
  try {
    return await lookup;
  } catch (error) {
    if (error instanceof Failed) return [unknownLeftover(what, error.why)];
    throw error;
  }
}

interface Search {
  readonly made: SelftestResources;
  readonly progress: SelftestProgress;
  readonly container: GuestDetail | undefined;
  /** Writes an order as the line that a person would type in chat. */
  readonly chatLine: (order: CommandOrder) => string;
  /** The command that stops a container. */
  readonly stop: string;
}

async function accessLeftovers({ container, chatLine, made }: Search): Promise<readonly SelftestLeftover[]> {
  const grant = await made.grant();
  if (grant) {
    const order = {
      command: 'ssh revoke',
      options: { person: grant.person, vmid: container?.name ?? String(grant.vmid) },
    };
    return [
      { kind: 'access', says: `SSH access of ${grant.person} to CT ${grant.vmid}`, lines: [chatLine(order)], order },
    ];
  }
  if ((await made.jumpKeys()).length === 0) return [];
  const run = await made.run('grant');
  const lines = [chatLine({ command: 'run show', options: { id: run?.id ?? '' } }), ...(run?.left ?? [])];
  return [{ kind: 'access', says: 'A key on the jump host, which stops working within an hour', lines }];
}

/** The guest is addressed by its name, which no other guest will ever have. */
async function guestLeftovers(
  step: 'create' | 'restore',
  found: GuestDetail | undefined,
  search: Search,
): Promise<readonly SelftestLeftover[]> {
  const kind = step === 'create' ? 'container' : 'copy';
  const run = await search.made.run(step);
  const vmid = await search.made.vmid(step);
  if (!run || vmid === undefined) return [];
  if (found) {
    const commands = ['ct destroy'];
    if (found.status !== 'stopped') commands.unshift(search.stop);
    const orders = commands.map((command) => ({ command, options: { vmid: found.name } }));
    const leftover: SelftestLeftover = {
      kind,
      says: `${guestLabel(found)} on ${found.node}`,
      lines: orders.map(search.chatLine),
      order: orders[0],
    };
    return [leftover];
  }
  if (await search.made.reader.vmidFree(vmid)) return tracesOfDestroyedGuest(vmid, search);
  // A task that was killed leaves a guest without its marker. Only a person can tell it from a stranger's.
  if (run.left.length === 0) return [];
  return [{ kind, says: `Perhaps CT ${vmid}, half made: check that it is`, lines: run.left }];
}

async function backupLeftovers({ container, chatLine, made }: Search): Promise<readonly SelftestLeftover[]> {
  const found = await made.backup();
  if (!found) return [];
  const { node, volid } = found;
  const says = `Backup ${volid}`;
  if (!container) return [{ kind: 'backup', says, lines: [pvesmFreeLine(node, volid)] }];
  const order = { command: 'backup delete', options: { vmid: container.name, volume: volid, node } };
  return [{ kind: 'backup', says, lines: [chatLine(order)], order }];
}

const pvesmFreeLine = (node: string, volid: string): string => `ssh root@${node} pvesm free ${volid}`;

const nodesUsed = ({ site }: SelftestProgress): readonly string[] =>
  [site.container?.node, site.target].flatMap((node) => node ?? []);

/**
 * Finds what should have been deleted with the guest. All of it belongs to the selftest, which makes no guest under a
 * vmid that anything had before.
 */
async function tracesOfDestroyedGuest(vmid: number, { made, progress }: Search): Promise<readonly SelftestLeftover[]> {
  const found: SelftestLeftover[] = [];
  for (const { comment, id, target } of await made.reader.replicationJobs())
    if (made.isMarked('replicate', comment))
      found.push({
        kind: 'replication',
        says: `Replication job ${id}`,
        lines: [`ssh root@${target} pvesr delete ${id} --force`],
      });
  for (const node of nodesUsed(progress))
    for (const volid of await made.reader.disksOf({ vmid, node, type: 'lxc' }))
      found.push({ kind: 'disk', says: `Disk ${volid} on ${node}`, lines: [pvesmFreeLine(node, volid)] });
  return found;
}

/** Backups that a job made carry no marker, so they are only reported, never deleted. */
async function jobBackups(step: 'create' | 'restore', ownGuest: GuestDetail | undefined, { made, progress }: Search) {
  const vmid = await made.vmid(step);
  if (vmid === undefined || !(ownGuest || (await made.reader.vmidFree(vmid)))) return [];
  const found = new Map<string, SelftestLeftover>();
  for (const node of nodesUsed(progress)) {
    const backups = await made.reader.backups({ vmid, node });
    // Some sites keep a backup storage switched off by day, and the selftest must be able to end there.
    for (const { id, why } of backups.unread.filter(({ active }) => active))
      found.set(id, unknownLeftover(`a backup of CT ${vmid} on ${id}`, why));
    for (const { notes, volid } of backups.found)
      if (!made.isMarked('backup', notes))
        found.set(volid, {
          kind: 'job-backup',
          says: `Backup ${volid}, which the selftest did not ask for`,
          lines: [pvesmFreeLine(node, volid)],
        });
  }
  return [...found.values()];
}
