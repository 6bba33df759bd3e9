import { hasRanksAndNeighbours, leaveRules, RANKS_AND_NEIGHBOURS } from '../cluster/ha-rules.ts';
import type { HaResource } from '../cluster/state.ts';
import { badInput, fault } from './answer.ts';
import { type AgentCall, type Verbs, verb } from './call.ts';
import * as field from './fields.ts';
import { does } from './guest.ts';
import { rangeOf } from './ranges.ts';

/** ha.add, ha.set, ha.remove, ha.rule, ha.group: guests under HA, and on which nodes it may run them. */

type File = 'resources' | 'rules' | 'groups';
type Settings = Readonly<Record<string, string | number | undefined>>;

/** An entry as it should be; without `wanted`: gone. */
interface Wish {
  readonly file: File;
  readonly id: string;
  readonly wanted?: Settings;
}

const list = (value: unknown): string[] =>
  String(value ?? '')
    .split(',')
    .filter(Boolean);

/** Lists in one order, and what is the same in one spelling. */
function plain(key: string, value: unknown): string {
  if (key === 'state') return value === undefined || value === 'enabled' ? 'started' : String(value);
  if (key === 'failback') return String(value ?? 1);
  if (['strict', 'restricted', 'nofailback'].includes(key)) return String(value || 0);
  if (key !== 'nodes' && key !== 'resources') return String(value ?? '');
  return list(value)
    .map((each) => each.replace(/:0$/, ''))
    .sort()
    .join();
}

const differs = (now: object, wanted: Settings): string[] =>
  Object.keys(wanted)
    .filter((key) => plain(key, (now as Settings)[key]) !== plain(key, wanted[key]))
    .sort();

const entries = ({ agent: { node, world } }: AgentCall, file: File): Map<string, object> =>
  world.viewFrom(node).ha[file] as Map<string, object>;

function probe({ file, id, wanted }: Wish, call: AgentCall, marker?: string): object {
  const now = entries(call, file).get(id);
  if (!now) return { state: wanted ? 'absent' : 'already', evidence: `HA has no ${id}` };
  if (!wanted) return { state: 'absent', evidence: `HA has ${id}` };
  const other = differs(now, wanted);
  if (other.length > 0) return { state: 'absent', evidence: `${id} has other settings: ${other.join(', ')}` };
  const ours =
    marker !== undefined &&
    String((now as Settings).comment ?? '')
      .split(/\s+/)
      .includes(marker);
  return { state: ours ? 'done' : 'already', evidence: `${id} is so` };
}

const options = (wanted: Settings): string[] =>
  Object.keys(wanted)
    .sort()
    .flatMap((key) => (key === 'group' && wanted[key] === '' ? ['--delete', 'group'] : [`--${key}`, `${wanted[key]}`]));

/** ha-manager itself, as root. */
function run(call: AgentCall, { file, id, wanted }: Wish, argv: readonly string[], more: Settings = {}): object {
  const { agent } = call;
  const refused = (why: string) =>
    fault(
      'refused',
      `HA was not changed: ${id}`,
      `ha-manager said: ${why} (exit code 255)`,
      'on the node: ha-manager status',
    );
  does(call, 'ha-manager', argv, '', () => {
    if (!agent.world.quorate(agent.node)) refused("cfs-lock 'domain-ha' error: no quorum!");
    const { ha } = agent.world.state;
    const all = ha[file] as Map<string, object>;
    if (!wanted) {
      all.delete(id);
      if (file === 'resources') leaveRules(ha, id);
    } else all.set(id, { ...made(file, id, ha.rules.size), ...all.get(id), ...settled(wanted), ...more });
    agent.happened(`ha.${argv[0]}`, id);
  });
  return { id, changed: true };
}

/** What a new entry has beside its settings. */
function made(file: File, id: string, rules: number): object {
  if (file === 'resources') return { sid: id, type: id.slice(0, 2) as HaResource['type'] };
  return file === 'groups' ? { group: id } : { rule: id, type: 'node-affinity', order: rules + 1 };
}

const settled = (wanted: Settings): Settings =>
  Object.fromEntries(
    Object.entries(wanted).map(([key, value]) => [key, key === 'group' && value === '' ? undefined : value]),
  );

/** A rule or group reaches every guest in it. */
function may({ config }: AgentCall, id: string, guests: readonly string[]): void {
  const ranges = config.vmids.map(rangeOf);
  for (const vmid of guests.map((sid) => Number(sid.slice(3))))
    if (!ranges.some(([from, to]) => vmid >= from && vmid <= to))
      fault(
        'forbidden',
        `${id} was not changed`,
        `this node does not allow guest ${vmid}, which is in it`,
        'add it to vmids in /etc/bascule-node.json',
      );
}

interface Guest {
  readonly vmid: number;
  readonly type: string;
  readonly state?: string;
  readonly failback?: boolean;
  readonly group?: string;
}

const bit = (value: boolean | undefined): number | undefined => (value === undefined ? undefined : Number(value));

function guestWish({ vmid, type, state, failback, group }: Guest): Required<Wish> {
  const all = { state, failback: bit(failback), group };
  const wanted = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined)) as Settings;
  return { file: 'resources', id: `${type}:${vmid}`, wanted };
}

function add(args: Guest & { readonly marker: string }, call: AgentCall): object {
  const wish = guestWish(args);
  const { id, wanted } = wish;
  const now = entries(call, 'resources').get(id);
  if (now && differs(now, wanted).length > 0)
    fault(
      'conflict',
      `HA was not changed: ${id}`,
      'it is under HA already, with other settings',
      'on the node: ha-manager config',
    );
  if (now) return { id, changed: false };
  return run(call, wish, ['add', id, ...options(wanted), '--comment', args.marker], { comment: args.marker });
}

function set(args: Guest, call: AgentCall): object {
  const wish = guestWish(args);
  const { id, wanted } = wish;
  if (Object.keys(wanted).length === 0) badInput('neither state, failback nor group is given');
  const now = entries(call, 'resources').get(id);
  if (!now)
    return fault('not-found', `HA was not changed: ${id}`, 'it is not under HA', 'on the node: ha-manager config');
  return differs(now, wanted).length === 0 ? { id, changed: false } : run(call, wish, ['set', id, ...options(wanted)]);
}

const gone = (args: Guest): Wish => ({ file: 'resources', id: guestWish(args).id });

function remove(args: Guest, call: AgentCall): object {
  const wish = gone(args);
  return entries(call, 'resources').has(wish.id)
    ? run(call, wish, ['remove', wish.id])
    : { id: wish.id, changed: false };
}

interface Rule {
  readonly rule: string;
  readonly guests: readonly string[];
  readonly nodes?: string;
  readonly strict?: boolean;
}

const ruleWish = ({ rule, guests, nodes, strict }: Rule): Wish => ({
  file: 'rules',
  id: rule,
  ...(guests.length > 0 ? { wanted: { resources: guests.join(), nodes, strict: bit(strict) } } : {}),
});

function setRule(args: Rule, call: AgentCall): object {
  const wish = ruleWish(args);
  const { id, wanted } = wish;
  if (wanted && (args.nodes === undefined || args.strict === undefined))
    badInput('nodes and strict are needed for a rule with guests');
  const now = entries(call, 'rules').get(id) as Settings | undefined;
  const before = list(now?.resources);
  const different = now && wanted ? differs(now, wanted) : ['nodes'];
  const whole = different.some((key) => key !== 'resources');
  const touched = [...new Set([...before, ...args.guests])].sort();
  may(
    call,
    id,
    touched.filter((sid) => whole || before.includes(sid) !== args.guests.includes(sid)),
  );
  if (wanted ? now && different.length === 0 : !now) return { id, changed: false };
  if (!wanted) return run(call, wish, ['rules', 'remove', id]);
  const rule = { rule: id, type: 'node-affinity', resources: args.guests.join(), nodes: args.nodes, order: 0 } as const;
  if (hasRanksAndNeighbours(call.agent.world.state.ha, rule))
    fault(
      'refused',
      `HA was not changed: ${id}`,
      `ha-manager said: ${RANKS_AND_NEIGHBOURS} (exit code 255)`,
      'on the node: ha-manager status',
    );
  return run(call, wish, ['rules', now ? 'set' : 'add', 'node-affinity', id, ...options(wanted)]);
}

interface Group {
  readonly group: string;
  readonly nodes?: string;
  readonly strict?: boolean;
  readonly failback?: boolean;
}

const groupWish = ({ group, nodes, strict = false, failback = true }: Group): Wish => ({
  file: 'groups',
  id: group,
  ...(nodes === undefined ? {} : { wanted: { nodes, restricted: Number(strict), nofailback: Number(!failback) } }),
});

function setGroup(args: Group, call: AgentCall): object {
  const wish = groupWish(args);
  const { id, wanted } = wish;
  const now = entries(call, 'groups').get(id);
  const users = [...entries(call, 'resources')].filter(([, resource]) => (resource as Settings).group === id);
  may(call, id, users.map(([sid]) => sid).sort());
  if (wanted ? now && differs(now, wanted).length === 0 : !now) return { id, changed: false };
  if (!wanted) return run(call, wish, ['groupremove', id]);
  return run(call, wish, [now ? 'groupset' : 'groupadd', id, ...options(wanted)]);
}

const type = field.text(/^(ct|vm)$/, 'ct or vm');
const state = field.text(/^(started|stopped|disabled|ignored)$/, 'started, stopped, disabled or ignored');
const name = field.text(/^([A-Za-z][A-Za-z0-9_-]{1,62})$/, 'the name of a rule or group');
const group: field.Check<string> = (key, value) => (value === '' ? '' : name(key, value));
const nodes = field.text(
  /^((?:(?:^|,)[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?(?::[0-9]{1,3})?){1,64})$/,
  'a list of nodes (ovh1:2,ovh3:1)',
);
const sid = field.text(/^((?:ct|vm):[1-9][0-9]{2,8})$/, 'a guest as HA calls it (ct:103)');
const guests: field.Check<readonly string[]> = (key, value) => {
  if (!Array.isArray(value)) return badInput(`${key} is not a list`);
  if (value.length > 200) return badInput(`${key} has more than 200 guests`);
  return value.map((each, index) => sid(`${key}[${index}]`, each));
};

const guest = { vmid: field.vmid, type };
const settings = { failback: field.flag, group };

export const haVerbs: Verbs = {
  'ha.add': verb({
    needs: { ...guest, state, marker: field.marker },
    may: settings,
    changes: true,
    run: add,
    probe: (args, call) => probe(guestWish(args), call, args.marker),
  }),
  'ha.set': verb({
    needs: guest,
    may: { ...settings, state },
    changes: true,
    run: set,
    probe: (args, call) => probe(guestWish(args), call),
  }),
  'ha.remove': verb({
    needs: guest,
    may: {},
    changes: true,
    run: remove,
    probe: (args, call) => probe(gone(args), call),
  }),
  'ha.rule': verb({
    needs: { rule: name, guests },
    may: { nodes, strict: field.flag },
    changes: true,
    run: setRule,
    probe: (args, call) => probe(ruleWish(args), call),
  }),
  'ha.group': verb({
    needs: { group: name },
    may: { nodes, strict: field.flag, failback: field.flag },
    changes: true,
    run: setGroup,
    probe: (args, call) => probe(groupWish(args), call),
  }),
};
