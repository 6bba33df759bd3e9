import { AFFINITY_CONFLICT_MESSAGE, hasAffinityConflict, removeFromHaRules } from '../cluster/ha-rules.ts';
import type { HaResource } from '../cluster/state.ts';
import { badInput, fault } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { runOrRecord } from './guest.ts';
import { mayTouch } from './vmid-ranges.ts';

/** The ha.* verbs put guests under HA, and say on which nodes it may run them. */

type HaFile = 'resources' | 'rules' | 'groups';
type Settings = Readonly<Record<string, string | number | undefined>>;

/** This is how an entry of one of HA's files should be. Without `wanted` it should not exist. */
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
  if (key === 'failback') return String(value ?? 1);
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

const haEntries = ({ agent: { node, world } }: AgentCall, file: HaFile): Map<string, object> =>
  world.viewFrom(node).ha[file] as Map<string, object>;

function haProbe({ file, id, wanted }: WantedEntry, call: AgentCall, marker?: string): object {
  const current = haEntries(call, file).get(id);
  if (!current && wanted) return { state: 'absent', evidence: `HA has no ${id}` };
  if (!current) return { state: 'already', evidence: `HA has no ${id}` };
  if (!wanted) return { state: 'absent', evidence: `HA has ${id}` };
  const differingKeys = haDiffers(current, wanted);
  if (differingKeys.length > 0)
    return { state: 'absent', evidence: `${id} has other settings: ${differingKeys.join(', ')}` };
  const commentWords = String((current as Settings).comment ?? '').split(/\s+/);
  const evidence = `${id} is so`;
  if (marker !== undefined && commentWords.includes(marker)) return { state: 'done', evidence };
  return { state: 'already', evidence };
}

function haOptions(wanted: Settings): string[] {
  const argv: string[] = [];
  for (const key of Object.keys(wanted).sort()) {
    if (key === 'group' && wanted[key] === '') argv.push('--delete', 'group');
    else argv.push(`--${key}`, `${wanted[key]}`);
  }
  return argv;
}

/** Simulates running ha-manager as root. */
function haRun(
  call: AgentCall,
  { file, id, wanted }: WantedEntry,
  argv: readonly string[],
  extraSettings: Settings = {},
) {
  const { agent } = call;
  const refused = (why: string) =>
    fault(
      'refused',
      `HA was not changed: ${id}`,
      `ha-manager said: ${why} (exit code 255)`,
      'on the node: ha-manager status',
    );
  runOrRecord(call, 'ha-manager', argv, '', () => {
    if (!agent.world.quorate(agent.node)) refused("cfs-lock 'domain-ha' error: no quorum!");
    const { ha } = agent.world.state;
    const all = ha[file] as Map<string, object>;
    if (!wanted) {
      all.delete(id);
      if (file === 'resources') removeFromHaRules(ha, id);
    } else
      all.set(id, {
        ...newEntryFields(file, id, ha.rules.size),
        ...all.get(id),
        ...storedSettings(wanted),
        ...extraSettings,
      });
    agent.happened(`ha.${argv[0]}`, id);
  });
  return { id, changed: true };
}

/** Returns the fields that a new entry has beside its settings. */
function newEntryFields(file: HaFile, id: string, rules: number): object {
  if (file === 'resources') return { sid: id, type: id.slice(0, 2) as HaResource['type'] };
  if (file === 'groups') return { group: id };
  return { rule: id, type: 'node-affinity', order: rules + 1 };
}

/** An empty group name removes the guest from its group. */
function storedSettings(wanted: Settings): Settings {
  if (wanted['group'] === '') return { ...wanted, group: undefined };
  return wanted;
}

/** A rule or group affects every guest in it, so this node must allow each guest that would change. */
function haMustAllowGuests({ config }: AgentCall, id: string, guests: readonly string[]): void {
  for (const vmid of guests.map((sid) => Number(sid.slice(3))))
    if (!mayTouch(config, vmid))
      fault(
        'forbidden',
        `${id} was not changed`,
        `this node does not allow guest ${vmid}, which is in it`,
        'add it to vmids in /etc/bascule-node.json',
      );
}

interface ResourceArgs {
  readonly vmid: number;
  readonly type: string;
  readonly state?: string;
  readonly failback?: boolean;
  readonly group?: string;
}

function asBit(value: boolean | undefined): number | undefined {
  if (value === undefined) return undefined;
  return Number(value);
}

function haResource({ vmid, type, state, failback, group }: ResourceArgs): Required<WantedEntry> {
  const all = { state, failback: asBit(failback), group };
  const wanted = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined)) as Settings;
  return { file: 'resources', id: `${type}:${vmid}`, wanted };
}

function haAdd(args: ResourceArgs & { readonly marker: string }, call: AgentCall) {
  const entry = haResource(args);
  const { id, wanted } = entry;
  const current = haEntries(call, 'resources').get(id);
  if (current && haDiffers(current, wanted).length > 0)
    fault(
      'conflict',
      `HA was not changed: ${id}`,
      'it is under HA already, with other settings',
      'on the node: ha-manager config',
    );
  if (current) return { id, changed: false };
  return haRun(call, entry, ['add', id, ...haOptions(wanted), '--comment', args.marker], { comment: args.marker });
}

function haSet(args: ResourceArgs, call: AgentCall) {
  const entry = haResource(args);
  const { id, wanted } = entry;
  if (Object.keys(wanted).length === 0) badInput('neither state, failback nor group is given');
  const current = haEntries(call, 'resources').get(id);
  if (!current)
    return fault('not-found', `HA was not changed: ${id}`, 'it is not under HA', 'on the node: ha-manager config');
  if (haDiffers(current, wanted).length === 0) return { id, changed: false };
  return haRun(call, entry, ['set', id, ...haOptions(wanted)]);
}

const removedResource = (args: ResourceArgs): WantedEntry => ({ file: 'resources', id: haResource(args).id });

function haRemove(args: ResourceArgs, call: AgentCall) {
  const entry = removedResource(args);
  if (!haEntries(call, 'resources').has(entry.id)) return { id: entry.id, changed: false };
  return haRun(call, entry, ['remove', entry.id]);
}

interface RuleArgs {
  readonly rule: string;
  readonly guests: readonly string[];
  readonly nodes?: string;
  readonly strict?: boolean;
}

function haRule({ rule, guests, nodes, strict }: RuleArgs): WantedEntry {
  if (guests.length === 0) return { file: 'rules', id: rule };
  return { file: 'rules', id: rule, wanted: { resources: guests.join(), nodes, strict: asBit(strict) } };
}

function isAsWanted(current: object | undefined, wanted: Settings | undefined): boolean {
  if (!wanted) return !current;
  return current !== undefined && haDiffers(current, wanted).length === 0;
}

function haSetRule(args: RuleArgs, call: AgentCall) {
  const entry = haRule(args);
  const { id, wanted } = entry;
  if (wanted && (args.nodes === undefined || args.strict === undefined))
    badInput('nodes and strict are needed for a rule with guests');
  const current = haEntries(call, 'rules').get(id) as Settings | undefined;
  const before = splitList(current?.resources);
  const changesAllGuests = !current || !wanted || haDiffers(current, wanted).some((key) => key !== 'resources');
  const beforeOrAfter = [...new Set([...before, ...args.guests])].sort();
  const affected = beforeOrAfter.filter(
    (sid) => changesAllGuests || before.includes(sid) !== args.guests.includes(sid),
  );
  haMustAllowGuests(call, id, affected);
  if (isAsWanted(current, wanted)) return { id, changed: false };
  if (!wanted) return haRun(call, entry, ['rules', 'remove', id]);
  const rule = { rule: id, type: 'node-affinity', resources: args.guests.join(), nodes: args.nodes, order: 0 } as const;
  if (hasAffinityConflict(call.agent.world.state.ha, rule))
    fault(
      'refused',
      `HA was not changed: ${id}`,
      `ha-manager said: ${AFFINITY_CONFLICT_MESSAGE} (exit code 255)`,
      'on the node: ha-manager status',
    );
  return haRun(call, entry, ['rules', current ? 'set' : 'add', 'node-affinity', id, ...haOptions(wanted)]);
}

interface GroupArgs {
  readonly group: string;
  readonly nodes?: string;
  readonly strict?: boolean;
  readonly failback?: boolean;
}

function haGroup({ group, nodes, strict = false, failback = true }: GroupArgs): WantedEntry {
  if (nodes === undefined) return { file: 'groups', id: group };
  return { file: 'groups', id: group, wanted: { nodes, restricted: Number(strict), nofailback: Number(!failback) } };
}

function haSetGroup(args: GroupArgs, call: AgentCall) {
  const entry = haGroup(args);
  const { id, wanted } = entry;
  const current = haEntries(call, 'groups').get(id);
  const members = [...haEntries(call, 'resources')].filter(([, resource]) => (resource as Settings).group === id);
  haMustAllowGuests(call, id, members.map(([sid]) => sid).sort());
  if (isAsWanted(current, wanted)) return { id, changed: false };
  if (!wanted) return haRun(call, entry, ['groupremove', id]);
  return haRun(call, entry, [current ? 'groupset' : 'groupadd', id, ...haOptions(wanted)]);
}

const type = field.aText(/^(ct|vm)$/, 'ct or vm');
const state = field.aText(/^(started|stopped|disabled|ignored)$/, 'started, stopped, disabled or ignored');
const aHaName = field.aText(/^([A-Za-z][A-Za-z0-9_-]{1,62})$/, 'the name of a rule or group');
const emptyOrName: field.FieldCheck<string> = (key, value) => {
  if (value === '') return '';
  return aHaName(key, value);
};
const nodes = field.aText(
  /^((?:(?:^|,)[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?(?::[0-9]{1,3})?){1,64})$/,
  'a list of nodes (ovh1:2,ovh3:1)',
);
const aHaGuest = field.aText(/^((?:ct|vm):[1-9][0-9]{2,8})$/, 'a guest as HA calls it (ct:103)');
const guests: field.FieldCheck<readonly string[]> = (key, value) => {
  if (!Array.isArray(value)) return badInput(`${key} is not a list`);
  if (value.length > 200) return badInput(`${key} has more than 200 guests`);
  return value.map((item, index) => aHaGuest(`${key}[${index}]`, item));
};

const guestFields = { vmid: field.aVmid, type };
const settingFields = { failback: field.aFlag, group: emptyOrName };

export const haVerbs = {
  'ha.add': defineVerb({
    needs: { ...guestFields, state, marker: field.aMarker },
    may: settingFields,
    run: haAdd,
    probe: (args, call) => haProbe(haResource(args), call, args.marker),
  }),
  'ha.set': defineVerb({
    needs: guestFields,
    may: { ...settingFields, state },
    run: haSet,
    probe: (args, call) => haProbe(haResource(args), call),
  }),
  'ha.remove': defineVerb({
    needs: guestFields,
    may: {},
    run: haRemove,
    probe: (args, call) => haProbe(removedResource(args), call),
  }),
  'ha.rule': defineVerb({
    needs: { rule: aHaName, guests },
    may: { nodes, strict: field.aFlag },
    run: haSetRule,
    probe: (args, call) => haProbe(haRule(args), call),
  }),
  'ha.group': defineVerb({
    needs: { group: aHaName },
    may: { nodes, strict: field.aFlag, failback: field.aFlag },
    run: haSetGroup,
    probe: (args, call) => haProbe(haGroup(args), call),
  }),
} satisfies Partial<AgentVerbs>;
