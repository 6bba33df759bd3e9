import type { GuestDetail, Storage } from '../../../core/cluster/cluster.ts';
import { diskForDefaults } from '../../../core/pve/copied-disks.ts';
import { lacksOwnSnapshots } from '../../../core/pve/disk-formats.ts';
import { bestTemplates, templateOrder } from '../../../core/pve/templates.ts';
import { countOf } from '../../../core/text/format.ts';
import { rankByCount, shareOfGuests, splitTypedList } from './evidence.ts';
import type { HabitProposal, HabitProposer, SiteSurvey } from './types.ts';

/** These proposals say where a new container's disk lies, what it is made of, and where it is copied to. */

/** A storage is listed once for each node on which it takes containers now. */
export const containerStoragesOf = ({ nodes }: SiteSurvey): readonly Storage[] =>
  nodes.flatMap(({ storages }) => storages.filter(({ active, content }) => active && content.includes('rootdir')));

const mainStorageOf = (guest: GuestDetail) => diskForDefaults(guest)?.storage;

export const proposeStorage: HabitProposer = (site) => {
  const usable = containerStoragesOf(site);
  const { guests } = site;
  const used = rankByCount(guests.map(mainStorageOf)).find(({ value }) => usable.some(({ id }) => id === value));
  if (used) return { value: used.value, evidence: shareOfGuests(used.count, guests) };
  const nodesWith = ({ id }: Storage) => usable.filter((storage) => storage.id === id).length;
  const hasSnapshots = (storage: Storage) => Number(!lacksOwnSnapshots(storage));
  const [best] = usable.toSorted(
    (a, b) =>
      nodesWith(b) - nodesWith(a) ||
      hasSnapshots(b) - hasSnapshots(a) ||
      Number(b.shared) - Number(a.shared) ||
      (b.free ?? 0) - (a.free ?? 0),
  );
  if (!best) return undefined;
  if (usable.every(({ id }) => id === best.id)) return { value: best.id, evidence: 'the only one for containers' };
  return { value: best.id, evidence: `${best.type}, on ${nodesWith(best)} of ${countOf(site.nodes.length, 'node')}` };
};

/** `debian-13-standard_13.1-2_amd64` becomes `debian-13-standard`, which goes on fitting when a newer build comes. */
const templateFamilyOf = (name: string): string => name.replace(/_.*/, '');

/** Proxmox gives these distributions the `ostype` of their ancestor. */
const OSTYPE_OF_DISTRIBUTION: Readonly<Record<string, string>> = { almalinux: 'centos', rockylinux: 'centos' };

function ostypeOfTemplate(name: string): string {
  const [distribution = ''] = name.toLowerCase().split(/[-_]/);
  return OSTYPE_OF_DISTRIBUTION[distribution] ?? distribution;
}

/** Among the templates of a distribution, the plain system is meant and no appliance that is built on it. */
function newestPlainTemplate(names: readonly string[], ostype?: string): string | undefined {
  const fitting = names.filter((name) => ostype === undefined || ostypeOfTemplate(name) === ostype);
  return fitting.toSorted(templateOrder)[0];
}

export const proposeTemplate: HabitProposer = (site) => {
  const present = site.nodes.flatMap(({ templates }) => templates);
  const ostypes = rankByCount(
    site.newest.map(({ ostype }) => ostype),
    'debian',
  );
  for (const { value: ostype, count } of ostypes) {
    const name = newestPlainTemplate(present, ostype);
    const evidence = `${ostype} in ${count} of ${countOf(site.newest.length, 'container')}`;
    if (name) return { value: templateFamilyOf(name), evidence };
  }
  const name = newestPlainTemplate(present, 'debian') ?? newestPlainTemplate(present);
  if (name) return { value: templateFamilyOf(name), evidence: 'it is downloaded already' };
  return proposeTemplateToDownload(site, ostypes[0]?.value);
};

/** Names the nodes and storages whose templates are unknown. It is undefined if all were read. */
function describeUnread({ nodes, members }: SiteSurvey): string | undefined {
  const silent = members.filter((member) => !nodes.some(({ name }) => name === member));
  const places = [...silent, ...new Set(nodes.flatMap(({ unread = [] }) => unread))];
  return places.length > 0 ? `${places.join(', ')} could not be read` : undefined;
}

function proposeTemplateToDownload(site: SiteSurvey, ostype = 'debian'): HabitProposal {
  const { offered } = site;
  const unread = describeUnread(site);
  const evidence = unread ? `no template was found, but ${unread}` : 'no node has a template yet';
  const file = newestPlainTemplate(offered, ostype) ?? newestPlainTemplate(offered, 'debian');
  return { value: file ? templateFamilyOf(file) : 'debian-13-standard', evidence };
}

/** Says how the nodes get the template, where none has it. */
export function describeMissingTemplate(site: SiteSurvey, template: string): string | undefined {
  const { nodes, offered } = site;
  const wanted = template.replace(/\.tar.*/, '');
  const fits = (name: string) => bestTemplates(wanted, [{ name, file: name }]).length > 0;
  if (nodes.some(({ templates }) => templates.some(fits))) return undefined;
  const storage = nodes.flatMap(({ storages }) => storages).find(({ content }) => content.includes('vztmpl'))?.id;
  const unread = describeUnread(site);
  const missing = unread
    ? `${unread}. No other place has the template ${template}`
    : `No node has the template ${template}`;
  if (!storage)
    return `${missing}, and no storage takes one. Allow the content "Container template" under Datacenter → Storage.`;
  const file = offered.find(fits);
  if (file)
    return `${missing} yet. The first ct create downloads it, or type on a node:\n\n  pveam download ${storage} ${file}`;
  return `${missing} yet. To get one, type on a node:\n\n  pveam update\n  pveam available --section system\n  pveam download ${storage} NAME`;
}

/** Proxmox replicates only between ZFS pools of the same name. A node that is down counts if it gets copies already. */
export function nodesThatCanReplicate({ jobs, nodes }: SiteSurvey, storage: string | undefined): readonly string[] {
  const seen = nodes
    .filter(({ storages }) => storages.some(({ id, type, shared }) => id === storage && type === 'zfspool' && !shared))
    .map(({ name }) => name);
  if (seen.length === 0) return [];
  const unseen = jobs.map(({ target }) => target).filter((target) => !nodes.some(({ name }) => name === target));
  return [...new Set([...seen, ...unseen])];
}

const activeJobsOf = ({ jobs }: SiteSurvey) => jobs.filter(({ disabled, removing }) => !disabled && !removing);

export const proposeReplication: HabitProposer = (site, { storage }) => {
  const able = nodesThatCanReplicate(site, storage);
  if (able.length < 2) return undefined;
  const candidates = [...Map.groupBy(site.guests, mainStorageOf)].flatMap(([id, guests]) =>
    nodesThatCanReplicate(site, id).length < 2 ? [] : guests,
  );
  if (candidates.length === 0) return { value: 'none', evidence: 'no guest to go by' };
  const jobsByGuest = Map.groupBy(activeJobsOf(site), ({ guest }) => guest);
  const hasJob = ({ vmid }: GuestDetail) => jobsByGuest.has(vmid);
  // A site that replicates its containers wants that for new ones too, however many VMs go without.
  const containers = candidates.filter((guest) => guest.type === 'lxc' && mainStorageOf(guest) === storage);
  const guests = [candidates, containers].find((group) => group.filter(hasJob).length / group.length >= 0.5);
  const replicated = (guests ?? candidates).filter(hasJob);
  const evidence = `replicated: ${shareOfGuests(replicated.length, guests ?? candidates)}`;
  if (!guests) return { value: 'none', evidence };
  const jobs = replicated.flatMap(({ vmid }) => jobsByGuest.get(vmid) ?? []);
  const targets = rankByCount(jobs.map(({ target }) => target));
  const sources = rankByCount(replicated.map(({ node }) => node));
  // The second node serves the containers that are made on the first.
  const ranked = new Set([...[...targets, ...sources].map(({ value }) => value), ...able]);
  const pair = [...ranked].filter((node) => able.includes(node)).slice(0, 2);
  return { value: pair.join(', '), evidence };
};

export const proposeReplicationSchedule: HabitProposer = (site, { replicateTo }) => {
  const jobs = activeJobsOf(site);
  if (jobs.length === 0 && splitTypedList(replicateTo).length === 0) return undefined;
  const [usual] = rankByCount(jobs.map(({ schedule }) => schedule));
  if (!usual) return { value: '*/15', evidence: 'the default of Proxmox' };
  return { value: usual.value, evidence: `${usual.count} of ${countOf(jobs.length, 'job')}` };
};
