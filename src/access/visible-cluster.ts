import { distance } from 'fastest-levenshtein';
import type { ClusterReader, Guest, Node, VisibleCluster } from '../core/cluster.ts';
import { fail } from '../core/failure.ts';
import { nodeNamed } from '../core/node-named.ts';
import { perObject } from '../core/per-object.ts';
import { storageUse } from '../core/pve/volume-use.ts';
import { inSlices } from '../core/slices.ts';
import { goneGuests, type Places } from './gone-guests.ts';

/** A view that shows only what `sees` and `seesNode` allow, and of destroyed guests what `seesGone` does. `withFacts` adds what `sees` needs and a list lacks. */
export function scopedView(
  reader: ClusterReader,
  sees: (guest: Guest) => boolean,
  seesNode: (node: string) => boolean,
  seesGone: (guest: Guest, where: Pick<Places, 'nodes' | 'pools'>) => boolean = () => false,
  withFacts = async (guests: readonly Guest[]) => guests,
): VisibleCluster {
  const gone = new Set<number>();
  const guestsIn = perObject(async (all: readonly Guest[]) =>
    inSlices(await withFacts(all), (some) => some.filter(sees)),
  );
  const nodesIn = perObject((all: readonly Node[]) =>
    inSlices(all, (some) => some.filter(({ name }) => seesNode(name))),
  );
  const guests = async () => guestsIn(await reader.guests());
  const nodes = async () => nodesIn(await reader.nodes());
  /** As Proxmox spells it, which is how policies know it; nothing else may tell a hidden node from none. */
  const spelled = async (wanted: string): Promise<string> => {
    const seen = await nodes();
    const found = nodeNamed(seen, wanted)?.name;
    if (found !== undefined || seen.length === 0) return found ?? hidden(`node ${wanted}`);
    return fail('not-found', {
      what: `There is no node ${JSON.stringify(wanted.slice(0, 80))}`,
      why: `Cluster ${reader.name} has ${seen.map(({ name }) => name).join(', ')}`,
      next: 'name one of these',
    });
  };
  const vmids = async () => vmidsOf(await guests());
  /** As HA calls them: `ct:103`. */
  const sids = async () => new Set((await guests()).map(({ type, vmid }) => `${type === 'lxc' ? 'ct' : 'vm'}:${vmid}`));
  const visible = async (vmid: number) => (await vmids()).has(vmid);
  const backupsVisible = async (vmid: number) => gone.has(vmid) || (await visible(vmid));
  return {
    name: reader.name,
    tokenId: reader.tokenId,
    version: () => reader.version(),
    membership: () => reader.membership(),
    nodes,
    stillAnswers: async (name) => reader.stillAnswers(await spelled(name)),
    node: async (name) => reader.node(await spelled(name)),
    nodeHistory: async (name, period) => reader.nodeHistory(await spelled(name), period),
    guestHistory: async (guest, period) =>
      (await visible(guest.vmid)) ? reader.guestHistory(guest, period) : hidden(`guest ${guest.vmid}`),
    workers: () => reader.workers(),
    movesConnections: async (node) => reader.movesConnections(await spelled(node)),
    guests,
    guestsOf: async (node) => guestsIn(await reader.guestsOf(await spelled(node))),
    guestTemplates: async () => guestsIn(await reader.guestTemplates()),
    findGuest: async (wanted, type) => pickGuest(await guests(), wanted, type),
    async findGone(wanted, type, node) {
      if (await visible(Number(wanted))) return undefined;
      const every = await reader.nodes();
      const up = every.filter(({ name, online }) => online && seesNode(name)).map(({ name }) => name);
      const found = await goneGuests(reader, node === undefined ? up : [await spelled(node)], wanted, type);
      const pools = [...new Set((await reader.guests()).flatMap(({ pool }) => pool ?? []))];
      const mine = found.filter((guest) => seesGone(guest, { nodes: every.map(({ name }) => name), pools }));
      if (mine.length > 1) return severalCalled(mine, wanted);
      for (const { vmid } of mine) gone.add(vmid);
      return mine[0];
    },
    storageUse: async (node, storage) => storageUse(await spelled(node), storage, reader, sees),
    async guestDetail(guest) {
      return (await visible(guest.vmid)) ? reader.guestDetail(guest) : hidden(`guest ${guest.vmid}`);
    },
    async guestConfigured(guest) {
      return (await visible(guest.vmid)) ? reader.guestConfigured(guest) : hidden(`guest ${guest.vmid}`);
    },
    settings: async (guest) => ((await visible(guest.vmid)) ? reader.settings(guest) : hidden(`guest ${guest.vmid}`)),
    contents: async (node, storage) => {
      const mine = await vmids();
      const taken = vmidsOf(await reader.guests());
      const all = await reader.contents(await spelled(node), storage);
      return all.filter(({ vmid }) => vmid === undefined || mine.has(vmid) || !taken.has(vmid));
    },
    storages: async (node) => reader.storages(await spelled(node)),
    templates: async (node) => reader.templates(await spelled(node)),
    offeredTemplates: async (node) => reader.offeredTemplates(await spelled(node)),
    bridges: async (node) => reader.bridges(await spelled(node)),
    vnetZones: () => reader.vnetZones(),
    moveObjections: async (guest) =>
      (await visible(guest.vmid)) ? reader.moveObjections(guest) : hidden(`guest ${guest.vmid}`),
    nodeAddresses: async (node) => reader.nodeAddresses(await spelled(node)),
    nextVmid: (skip, range) => reader.nextVmid(skip, range),
    vmidFree: (vmid) => reader.vmidFree(vmid),
    replicationJobs: async () => {
      const mine = await vmids();
      return (await reader.replicationJobs()).filter((job) => mine.has(job.guest));
    },
    replicationState: async (node) => {
      const mine = await vmids();
      return (await reader.replicationState(node)).filter((job) => mine.has(job.guest));
    },
    haServices: async () => {
      const mine = await sids();
      return (await reader.haServices()).filter((service) => mine.has(service.sid));
    },
    haHomes: async () => {
      const mine = await sids();
      const known = (all: readonly string[]) => all.filter((sid) => mine.has(sid));
      return (await reader.haHomes())
        .filter(({ sid }) => mine.has(sid))
        .map((home) => ({ ...home, together: known(home.together), apart: known(home.apart) }));
    },
    haSetup: async () => {
      const mine = await sids();
      const { kind, rules } = await reader.haSetup();
      const seen = rules.map((rule) => ({ ...rule, guests: rule.guests.filter((sid) => mine.has(sid)) }));
      return { kind, rules: seen };
    },
    haManager: () => reader.haManager(),
    haTakenFrom: async () => {
      const mine = await sids();
      return new Map([...(await reader.haTakenFrom())].filter(([sid]) => mine.has(sid)));
    },
    ceph: () => reader.ceph(),
    backups: async (guest) =>
      (await backupsVisible(guest.vmid)) ? reader.backups(guest) : hidden(`guest ${guest.vmid}`),
    storedBackups: async (node, storage) => {
      const mine = await vmids();
      return (await reader.storedBackups(await spelled(node), storage)).filter(
        ({ vmid }) => mine.has(vmid) || gone.has(vmid),
      );
    },
    zfsPools: () => reader.zfsPools(),
    backupPlaces: () => reader.backupPlaces(),
    backupJobs: async () => {
      const mine = await vmids();
      const known = (vmids: readonly number[]) => vmids.filter((vmid) => mine.has(vmid));
      return (await reader.backupJobs()).map((job) => ({
        ...job,
        vmids: known(job.vmids),
        exclude: known(job.exclude),
      }));
    },
    runningBackups: async (node) => {
      const mine = await vmids();
      const all = await reader.runningBackups(await spelled(node));
      return all.filter((one) => one.vmid === undefined || mine.has(one.vmid));
    },
    backupRule: async (node, storage) => reader.backupRule(await spelled(node), storage),
    backupLimit: async (node, storage) => reader.backupLimit(await spelled(node), storage),
    snapshots: async (guest) => ((await visible(guest.vmid)) ? reader.snapshots(guest) : hidden(`guest ${guest.vmid}`)),
    madeAt: async (guest, since) =>
      (await visible(guest.vmid)) ? reader.madeAt(guest, since) : hidden(`guest ${guest.vmid}`),
    canSnapshot: async (guest) =>
      (await visible(guest.vmid)) ? reader.canSnapshot(guest) : hidden(`guest ${guest.vmid}`),
    snapshotSetup: async (guest, name) =>
      (await visible(guest.vmid)) ? reader.snapshotSetup(guest, name) : hidden(`guest ${guest.vmid}`),
    snapshotVolumes: async (guest) =>
      (await visible(guest.vmid)) ? reader.snapshotVolumes(guest) : hidden(`guest ${guest.vmid}`),
    disksOf: async (guest) => ((await visible(guest.vmid)) ? reader.disksOf(guest) : hidden(`guest ${guest.vmid}`)),
    cardsOn: async (node) => {
      const mine = await vmids();
      return (await reader.cardsOn(await spelled(node))).filter((vmid) => mine.has(vmid));
    },
    clockAhead: async (node) => reader.clockAhead(await spelled(node)),
    async backupFiles(node, storage, volid, path) {
      return (await visible(ownerOf(volid)))
        ? reader.backupFiles(node, storage, volid, path)
        : hidden(`backup ${volid}`);
    },
    async backupOwner(node, volid) {
      return (await visible(ownerOf(volid))) ? reader.backupOwner(node, volid) : hidden(`backup ${volid}`);
    },
    async backupGuest(node, volid) {
      return (await backupsVisible(numberIn(volid))) ? reader.backupGuest(node, volid) : hidden(`backup ${volid}`);
    },
    async backupFile(node, storage, volid, path, limit) {
      if (!(await visible(ownerOf(volid)))) return hidden(`backup ${volid}`);
      return reader.backupFile(node, storage, volid, path, limit);
    },
    async *backupArchive(source) {
      if (!(await visible(ownerOf(source.volid)))) return hidden(`backup ${source.volid}`);
      yield* reader.backupArchive(source);
    },
    async weighBackup(source) {
      return (await visible(ownerOf(source.volid))) ? reader.weighBackup(source) : hidden(`backup ${source.volid}`);
    },
    permissions: () => reader.permissions(),
  };
}

const vmidsOf = perObject((guests: readonly Guest[]): ReadonlySet<number> => new Set(guests.map(({ vmid }) => vmid)));

/** The guest of a backup on PBS: `pbs:backup/ct/103/2026-11-12T01:00:01Z`; NaN for any other volume. */
function ownerOf(volid: string): number {
  return Number(/^[^:/]+:backup\/(?:ct|vm)\/(\d+)\//.exec(volid)?.[1]);
}

/** The same of archives by vzdump, too: `backups:backup/vzdump-lxc-103-2026_11_12-02_30_01.tar.zst`. */
function numberIn(volid: string): number {
  const [, vmid] = /^[^:/]+:backup\/vzdump-(?:lxc|qemu)-(\d+)-/.exec(volid) ?? [];
  return vmid === undefined ? ownerOf(volid) : Number(vmid);
}

function hidden(what: string): never {
  return fail('not-found', {
    what: `There is no ${what}`,
    why: 'You see nothing by that name',
    next: 'check the spelling, or ask an admin for the right to see it',
  });
}

/** Somebody who types `ct stop 200` at night must not believe that VM 200 is gone. */
function ofOtherType(guest: Guest, wanted: string): never {
  const [kind, is, noun] = guest.type === 'qemu' ? ['CT', 'VM', 'vm'] : ['VM', 'CT', 'ct'];
  return fail('not-found', {
    what: `There is no ${kind} ${wanted}`,
    why: `${guest.vmid} ${guest.name} is a ${is}`,
    next: `use the ${noun} commands: {root}${noun} show ${guest.vmid}`,
  });
}

function severalCalled(found: readonly Guest[], wanted: string): never {
  const [first, ...others] = found.map(({ vmid }) => vmid);
  if (others.every((vmid) => vmid === first))
    return fail('conflict', {
      what: `Not clear which guest is meant by ${wanted}`,
      why: `Proxmox lists ${found.length} guests with the number ${first ?? wanted}: ${found.map(({ name, node }) => `${name} on ${node}`).join(', ')}`,
      next: 'check them in Proxmox',
    });
  return fail('conflict', {
    what: `Several are called ${wanted}`,
    why: `${found.map(({ vmid }) => vmid).join(', ')} have that name`,
    next: `use the number: vmid:${first ?? wanted}`,
  });
}

/** By number or name among these; never hints at others. */
function pickGuest(guests: readonly Guest[], wanted: string, type?: Guest['type']): Guest {
  const kind = type === 'lxc' ? 'CT' : type === 'qemu' ? 'VM' : 'guest';
  const asked = wanted.trim().toLowerCase();
  const fits = (guest: Guest) => type === undefined || guest.type === type;
  const named = guests.filter((guest) => String(guest.vmid) === asked || guest.name.toLowerCase() === asked);
  const found = named.filter(fits);
  if (named.length === 0) {
    // As cards write it, and as people do: `102 off-query`, `CT102`. A guest may be called vm101, so names came first.
    const [, number, name] = /^(?:(?:ct|vm|lxc)[\s:-]?|#)?(\d+)(?: (\S+))?$/.exec(asked) ?? [];
    const numbered = guests.find(({ vmid }) => String(vmid) === number);
    if (numbered && name !== undefined && numbered.name.toLowerCase() !== name)
      return fail('bad-input', {
        what: `Which guest is meant: ${wanted}?`,
        why: `${number ?? wanted} is called ${numbered.name}, not ${name}`,
        next: `give the number or the name alone; if ${name} belongs to what follows, put that in quotes`,
      });
    if (numbered && asked !== number) return pickGuest(guests, String(number), type);
  }
  if (found.length === 1) return found[0]!;
  if (found.length > 1) return severalCalled(found, wanted);
  if (named.length === 1) return ofOtherType(named[0]!, wanted);
  const near = guests
    .filter(fits)
    .map((guest) => ({
      guest,
      d: Math.min(distance(asked, guest.name.toLowerCase()), distance(asked, String(guest.vmid))),
    }))
    .filter(({ guest, d }) => d <= Math.max(1, Math.floor(guest.name.length / 3)))
    .sort((a, b) => a.d - b.d)
    .slice(0, 3)
    .map(({ guest }) => `${guest.vmid} ${guest.name}`);
  return fail('not-found', {
    what: `There is no ${kind} ${wanted}`,
    why: 'You see nothing by that number or name',
    next:
      near.length > 0
        ? `did you mean ${near.join(' or ')}?`
        : `list them with {root}${type === 'qemu' ? 'vm' : 'ct'} list`,
  });
}
