import type { z } from 'zod';
import { ACCOUNT_VERBS } from './accounts.ts';
import { CLUSTER_VERBS } from './cluster.ts';
import { FILE_VERBS } from './files.ts';
import { GUEST_VERBS } from './guests.ts';
import { HOST_VERBS } from './node.ts';
import { PROXY_VERBS } from './proxy.ts';
import { SCRIPT_VERBS } from './scripts.ts';
import { UPDATE_VERBS } from './updates.ts';
import type { ArgsOfFields, ChangingVerb } from './verb.ts';

/** Every verb of the node program. adapters/ssh/agent/README.md says how to add one. */
export const NODE_VERBS = {
  ...ACCOUNT_VERBS,
  ...CLUSTER_VERBS,
  ...FILE_VERBS,
  ...GUEST_VERBS,
  ...HOST_VERBS,
  ...PROXY_VERBS,
  ...SCRIPT_VERBS,
  ...UPDATE_VERBS,
};

type DeepReadonly<T> = T extends object ? { readonly [Key in keyof T]: DeepReadonly<T[Key]> } : T;
type Verbs = typeof NODE_VERBS;
export type VerbName = keyof Verbs;
export type ChangingVerbName = { [V in VerbName]: Verbs[V] extends { result: unknown } ? V : never }[VerbName];
export type ReadingVerbName = Exclude<VerbName, ChangingVerbName> | 'ct.ports';
export type VerbArgs<V extends VerbName> = { [Name in VerbName]: ArgsOfFields<Verbs[Name]['args']> }[V];
export type VerbAnswer<V extends VerbName> = DeepReadonly<z.output<Verbs[V]['schema']>>;
export type RawVerbAnswer<V extends VerbName> = DeepReadonly<z.input<Verbs[V]['schema']>>;
export type UndoVerb<V extends ChangingVerbName> = Extract<Verbs[V]['undo'], { by: unknown }>['by'][number];

export const VERB_NAMES: readonly VerbName[] = (Object.keys(NODE_VERBS) as VerbName[]).sort();

/**
 * A node allows only these to a bot that only watches. They serve alerts, `doctor`, the nightly checks of logins, and the
 * list of snapshots. None changes anything or passes on a file. Nodes that were set up this way are
 * recognised by this list (`WIDEN_VERBS_SCRIPT`), so new facts belong in `system.facts`.
 */
export const MONITORING_VERBS: readonly string[] = [
  'ct.users',
  'hello',
  'jump.keys',
  'node.logins',
  'quorum.facts',
  'setup.facts',
  'system.facts',
  'zfs.snapshots',
] satisfies VerbName[];

export const isMonitoringVerb = (name: string): boolean => MONITORING_VERBS.includes(name);

/** The bot's own advice, or `setup node --allow`, may have added these to such a node. Perl reads this pattern too. */
export const ADDED_WHILE_WATCHING = /^(script[.]|unit[.]|update[.](list|refresh|check)|proxy[.]sites)/;

export const isSetUpForWatching = ({ verbs }: { readonly verbs: readonly string[] }): boolean =>
  MONITORING_VERBS.every((verb) => verbs.includes(verb)) &&
  verbs.every((verb) => isMonitoringVerb(verb) || ADDED_WHILE_WATCHING.test(verb));

export const isVerb = (name: string): name is VerbName => Object.hasOwn(NODE_VERBS, name);
export const isChangingVerb = (name: string): name is ChangingVerbName => isVerb(name) && 'result' in NODE_VERBS[name];
export const isReadingVerb = (name: VerbName): boolean => !isChangingVerb(name) || 'onlyReads' in NODE_VERBS[name];

/** For code that treats all verbs alike. The compiler cannot see that a call fits the definition of its verb. */
export const changingVerb = (name: ChangingVerbName) =>
  NODE_VERBS[name] as unknown as ChangingVerb<z.ZodRawShape, z.ZodType>;

export const parseVerbAnswer = <V extends VerbName>(verb: V, answer: unknown) =>
  NODE_VERBS[verb].schema.safeParse(answer) as z.ZodSafeParseResult<VerbAnswer<V>>;
