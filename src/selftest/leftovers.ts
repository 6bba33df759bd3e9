import { CLUSTER_OPTION } from '../commands/registry.ts';
import { typedAgain } from '../commands/typed-again.ts';
import type { GuestDetail } from '../core/cluster.ts';
import { Failed } from '../core/failure.ts';
import { guestLabel } from '../core/pve/operations.ts';
import { Made } from './made.ts';
import type { SelftestParts } from './parts.ts';
import type { Leftover, Order, Progress } from './progress.ts';

/**
 * What is there now of all that a selftest has made, in the order of its removal. Snapshots, replication and replicas go
 * with the container. Throws Failed while the cluster cannot tell whether its guests are there.
 */
export async function leftovers(progress: Progress, stop: string, parts: SelftestParts): Promise<readonly Leftover[]> {
  const made = new Made(progress, parts);
  const named: Order['options'] = parts.clusters.size < 2 ? {} : { [CLUSTER_OPTION]: progress.site.cluster };
  const line = ({ command, options }: Order) => `{root}${typedAgain(command, { ...options, ...named })}`;
  const [container, copy] = await Promise.all([made.guest('create'), made.guest('restore')]);
  const look = { made, progress, container, line, stop };
  const lists = await Promise.all([
    orUnknown('its SSH access', access(look)),
    orUnknown('its copy', guest('restore', copy, look)),
    orUnknown('its backup', backup(look)),
    orUnknown('its container', guest('create', container, look)),
    orUnknown('backups that a job made of it', jobBackups('create', container, look)),
    orUnknown('backups that a job made of its copy', jobBackups('restore', copy, look)),
  ]);
  return lists.flat();
}

export const unknown = (what: string, why: string): Leftover => ({
  kind: 'unknown',
  says: `Perhaps ${what}, which could not be looked for: ${why}`,
  lines: ['run bascule selftest again once that works'],
});

/** A node or storage that does not answer must not keep the rest from being removed. */
async function orUnknown(what: string, looking: Promise<readonly Leftover[]>): Promise<readonly Leftover[]> {
  try {
    return await looking;
  } catch (error) {
    if (error instanceof Failed) return [unknown(what, error.failure.why)];
    throw error;
  }
}

interface Look {
  readonly made: Made;
  readonly progress: Progress;
  readonly container: GuestDetail | undefined;
  readonly line: (order: Order) => string;
  /** The command that stops a container. */
  readonly stop: string;
}

async function access({ container, line, made }: Look): Promise<readonly Leftover[]> {
  const grant = await made.grant();
  if (grant) {
    const order = {
      command: 'ssh revoke',
      options: { person: grant.person, vmid: container?.name ?? String(grant.vmid) },
    };
    return [{ kind: 'access', says: `SSH access of ${grant.person} to CT ${grant.vmid}`, lines: [line(order)], order }];
  }
  if ((await made.jumpKeys()).length === 0) return [];
  const run = await made.run('grant');
  const lines = [line({ command: 'run show', options: { id: run?.id ?? '' } }), ...(run?.left ?? [])];
  return [{ kind: 'access', says: 'A key on the jump host, which stops working within an hour', lines }];
}

/** It is asked for by its name, which no other guest will ever have. */
async function guest(step: 'create' | 'restore', found: GuestDetail | undefined, look: Look) {
  const kind = step === 'create' ? 'container' : 'copy';
  const run = await look.made.run(step);
  const vmid = await look.made.vmid(step);
  if (!run || vmid === undefined) return [];
  if (found) {
    const commands = found.status === 'stopped' ? ['ct destroy'] : [look.stop, 'ct destroy'];
    const orders = commands.map((command) => ({ command, options: { vmid: found.name } }));
    const own: Leftover = {
      kind,
      says: `${guestLabel(found)} on ${found.node}`,
      lines: orders.map(look.line),
      order: orders[0],
    };
    return [own];
  }
  if (await look.made.reader.vmidFree(vmid)) return traces(vmid, look);
  // A task that was killed leaves a guest without its marker. Only a person can tell it from a stranger's.
  const half: Leftover = { kind, says: `Perhaps CT ${vmid}, half made: check that it is`, lines: run.left };
  return run.left.length > 0 ? [half] : [];
}

async function backup({ container, line, made }: Look): Promise<readonly Leftover[]> {
  const found = await made.backup();
  if (!found) return [];
  const { node, volid } = found;
  const says = `Backup ${volid}`;
  if (!container) return [{ kind: 'backup', says, lines: [freeLine(node, volid)] }];
  const order = { command: 'backup delete', options: { vmid: container.name, volume: volid, node } };
  return [{ kind: 'backup', says, lines: [line(order)], order }];
}

const freeLine = (node: string, volid: string): string => `ssh root@${node} pvesm free ${volid}`;

const nodesOf = ({ site }: Progress): readonly string[] =>
  [site.container?.node, site.target].flatMap((node) => node ?? []);

/** What should have gone with a guest. Nothing had its number before, or it would not have been made. */
async function traces(vmid: number, { made, progress }: Look): Promise<readonly Leftover[]> {
  const found: Leftover[] = [];
  for (const { comment, id, target } of await made.reader.replicationJobs())
    if (made.isMarked('replicate', comment))
      found.push({
        kind: 'replication',
        says: `Replication job ${id}`,
        lines: [`ssh root@${target} pvesr delete ${id} --force`],
      });
  for (const node of nodesOf(progress))
    for (const volid of await made.reader.disksOf({ vmid, node, type: 'lxc' }))
      found.push({ kind: 'disk', says: `Disk ${volid} on ${node}`, lines: [freeLine(node, volid)] });
  return found;
}

/** They have no marker, so they are named and not deleted. */
async function jobBackups(step: 'create' | 'restore', own: GuestDetail | undefined, { made, progress }: Look) {
  const vmid = await made.vmid(step);
  if (vmid === undefined || !(own || (await made.reader.vmidFree(vmid)))) return [];
  const found = new Map<string, Leftover>();
  for (const node of nodesOf(progress))
    for (const { notes, volid } of await made.reader.backups({ vmid, node }))
      if (!made.isMarked('backup', notes))
        found.set(volid, {
          kind: 'job-backup',
          says: `Backup ${volid}, which the selftest did not ask for`,
          lines: [freeLine(node, volid)],
        });
  return [...found.values()];
}
