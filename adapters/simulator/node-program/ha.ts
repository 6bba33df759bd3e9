import { hasMarker } from '../../../src/core/pve/guest-config.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { AFFINITY_CONFLICT_MESSAGE, hasAffinityConflict, removeFromHaRules } from '../cluster/ha-rules.ts';
import { alreadyOrAbsent, refuse } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { beginClusterChange } from './guest.ts';
import { mustAllowGuests } from './vmid-ranges.ts';

/** The ha.* verbs put guests under HA, and say on which nodes it may run them. */

type HaFile = 'resources' | 'rules' | 'groups';
type Settings = Readonly<Record<string, string | number | undefined>>;

/** How an entry of one of HA's files should be. Without `wanted` it should not exist. */
interface WantedEntry {
  readonly file: HaFile;
  readonly id: string;
  readonly wanted?: Settings;
}

const splitList = (value: unknown): string[] =>
  String(value ?? '')
    .split(',')
    .filter(Boolean);

/** Sorts lists and fills in defaults, so that equal settings compare equal. */
function haNormalized(key: string, value: unknown): string {
  if (key === 'state' && (value === undefined || value === 'enabled')) return 'started';
  if (key === 'failback' || key === 'auto-rebalance') return String(value ?? 1);
  if (['strict', 'restricted', 'nofailback'].includes(key)) return String(value || 0);
  if (key !== 'nodes' && key !== 'resources') return String(value ?? '');
  return splitList(value)
    .map((item) => item.replace(/:0$/, ''))
    .sort()
    .join();
}

const haDiffers = (current: object, wanted: Settings): string[] =>
  Object.keys(wanted)
    .filter((key) => haNormalized(key, (current as Settings)[key]) !== haNormalized(key, wanted[key]))
    .sort();

const haEntries = ({ program: { node, world } }: ProgramCall, file: HaFile) =>
  world.viewFrom(node).ha[file] as Map<string, object> as Map<string, Settings>;

const prefersNodes = ({ type, affinity = 'positive' }: Settings): boolean =>
  type === 'node-affinity' && affinity === 'positive';

function haProbe({ file, id, wanted }: WantedEntry, call: ProgramCall, marker?: string) {
  const current = haEntries(call, file).get(id);
  if (!current) return alreadyOrAbsent(!wanted, `HA has no ${id}`);
  if (!wanted) return { state: 'absent', evidence: `HA has ${id}` };
  if (file === 'rules' && !prefersNodes(current)) return { state: 'absent', evidence: `${id} is another kind of rule` };
  const differingKeys = haDiffers(current, wanted);
  if (differingKeys.length > 0)
    return { state: 'absent', evidence: `${id} has other settings: ${differingKeys.join(', ')}` };
  const isOurs = marker !== undefined && hasMarker(String(current['comment']), marker);
  return { state: isOurs ? 'done' : 'already', evidence: `${id} is so` };
}

/** Stands for ha-manager. `command` names the effect, and `ofNewEntry` is what a new entry has beside its settings. */
function haChange(call: ProgramCall, entry: WantedEntry, command: string, ofNewEntry: Settings = {}) {
  const { file, id, wanted } = entry;
  if (haProbe(entry, call).state !== 'absent') return { id, changed: false };
  beginClusterChange(call, `ha.${command}`, id);
  const { ha } = call.program.world.state;
  const entries = ha[file] as Map<string, object>;
  // An empty name takes a guest out of its group.
  const withoutGroup = wanted?.['group'] === '' && { group: undefined };
  if (wanted) entries.set(id, { ...ofNewEntry, ...entries.get(id), ...wanted, ...withoutGroup });
  else entries.delete(id);
  if (!wanted && file === 'resources') removeFromHaRules(ha, id);
  return { id, changed: true };
}

const mustAllowMembers = ({ config }: ProgramCall, members: readonly string[]): void =>
  mustAllowGuests(
    config,
    members.map((sid) => Number(sid.slice(3))),
  );

const asBit = (value: boolean | undefined): number | undefined => (value === undefined ? undefined : Number(value));

function haResource({ vmid, type, state, failback, rebalance, group }: VerbArgs<'ha.set'>): WantedEntry {
  const settings = { state, failback: asBit(failback), 'auto-rebalance': asBit(rebalance), group };
  const given = Object.entries(settings).filter(([, value]) => value !== undefined);
  return { file: 'resources', id: `${type}:${vmid}`, wanted: Object.fromEntries(given) };
}

const removedResource = (args: VerbArgs<'ha.remove'>): WantedEntry => ({ file: 'resources', id: haResource(args).id });

function haRule({ rule, guests, nodes, strict }: VerbArgs<'ha.rule'>): WantedEntry {
  if (guests.length === 0) return { file: 'rules', id: rule };
  return { file: 'rules', id: rule, wanted: { resources: guests.join(), nodes, strict: asBit(strict) } };
}

function haGroup({ group, nodes, strict = false, failback = true }: VerbArgs<'ha.group'>): WantedEntry {
  if (nodes === undefined) return { file: 'groups', id: group };
  return { file: 'groups', id: group, wanted: { nodes, restricted: Number(strict), nofailback: Number(!failback) } };
}

function setRule(args: VerbArgs<'ha.rule'>, call: ProgramCall) {
  const { guests, nodes } = args;
  const { ha } = call.program.world.state;
  const entry = haRule(args);
  const current = haEntries(call, 'rules').get(entry.id);
  if (current && !prefersNodes(current)) refuse('conflict', 'it is not a rule of preferred nodes');
  const before = splitList(current?.['resources']);
  mustAllowMembers(call, [...new Set(before).symmetricDifference(new Set(guests))]);
  const rule = { rule: entry.id, type: 'node-affinity', order: ha.rules.size + 1 } as const;
  if (entry.wanted && hasAffinityConflict(ha, { ...rule, resources: guests.join(), nodes }))
    refuse('refused', `ha-manager said: ${AFFINITY_CONFLICT_MESSAGE}`);
  return haChange(call, entry, 'rules', rule);
}

function setGroup(args: VerbArgs<'ha.group'>, call: ProgramCall) {
  const { group } = args;
  const entry = haGroup(args);
  if (!entry.wanted) return haChange(call, entry, 'groupremove');
  return haChange(call, entry, haEntries(call, 'groups').has(group) ? 'groupset' : 'groupadd', { group });
}

export const haVerbs = {
  'ha.add': {
    run(args, call) {
      const entry = haResource(args);
      if (haEntries(call, 'resources').has(entry.id) && haProbe(entry, call).state === 'absent')
        refuse('conflict', 'it is under HA already, with other settings');
      return haChange(call, entry, 'add', { sid: entry.id, type: args.type, comment: args.marker });
    },
    probe: (args, call) => haProbe(haResource(args), call, args.marker),
  },
  'ha.set': {
    run(args, call) {
      const entry = haResource(args);
      if (!haEntries(call, 'resources').has(entry.id)) refuse('not-found', 'it is not under HA');
      return haChange(call, entry, 'set');
    },
    probe: (args, call) => haProbe(haResource(args), call),
  },
  'ha.remove': {
    run: (args, call) => haChange(call, removedResource(args), 'remove'),
    probe: (args, call) => haProbe(removedResource(args), call),
  },
  'ha.rule': { run: setRule, probe: (args, call) => haProbe(haRule(args), call) },
  'ha.group': { run: setGroup, probe: (args, call) => haProbe(haGroup(args), call) },
} satisfies Partial<ProgramVerbs>;
