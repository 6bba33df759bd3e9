import { z } from 'zod';
import { flag, name, text } from './fields.ts';

/**
 * These schemas read the configuration of HA. Unlike the others, they do not skip what they do not know, because a new
 * field can reverse an old one, as `affinity` did with `nodes` (pve-manager 9.2.6). They name it in `unknownField`.
 */

const BOOKKEEPING = ['comment', 'digest', 'order'];

type Fields = Readonly<Record<string, z.ZodType>>;
type Understood<F extends Fields> = { readonly [K in keyof F]?: z.output<F[K]> } & { readonly unknownField?: string };

/** The fields in `harmless` are known to have no bearing on where HA puts a guest. */
function readFields<F extends Fields>(row: object, fields: F, harmless: readonly string[]): Understood<F> {
  const understood: Record<string, unknown> = {};
  const unknown: string[] = [];
  for (const [key, value] of Object.entries(row)) {
    const parsed = Object.hasOwn(fields, key) ? fields[key]?.safeParse(value) : undefined;
    if (parsed?.success) understood[key] = parsed.data;
    else if (!harmless.includes(key) && !BOOKKEEPING.includes(key)) unknown.push(key);
  }
  // Proxmox lists the keys in another order each time.
  if (unknown.length > 0) understood['unknownField'] = unknown.sort()[0];
  return understood as Understood<F>;
}

export const splitHaList = (list = ''): readonly string[] => list.split(/[,;\s]+/).filter(Boolean);

const listOf = (entry: RegExp) => text.refine((list) => splitHaList(list).every((item) => entry.test(item)));

/** It reads `ovh1:2,ovh2`. */
const rankedNodes = listOf(/^[a-z\d][\w.-]*(:\d+)?$/i);

const RESOURCE_FIELDS = {
  state: z.enum(['started', 'enabled', 'stopped', 'disabled', 'ignored']),
  group: text,
  failback: flag,
  'auto-rebalance': flag,
};

export const HaResourcesAnswer = z.array(
  z.looseObject({ sid: name }).transform(({ sid, ...row }) => ({
    sid,
    ...readFields(row, RESOURCE_FIELDS, ['type', 'max_restart', 'max_relocate', 'errors']),
  })),
);
export type HaResourceRow = z.output<typeof HaResourcesAnswer>[number];

const RULE_FIELDS = {
  type: z.enum(['node-affinity', 'resource-affinity']),
  resources: listOf(/^(ct|vm):\d+$/),
  nodes: rankedNodes,
  strict: flag,
  affinity: z.enum(['positive', 'negative']),
  disable: flag,
  /** Proxmox adds this to a rule that conflicts with another. */
  errors: z.record(z.string(), z.unknown()).transform((errors) => Object.keys(errors).length > 0),
};

/** Rules exist from Proxmox VE 9 on. */
export const HaRulesAnswer = z.array(
  z.looseObject({ rule: name }).transform(({ rule, ...row }) => ({ rule, ...readFields(row, RULE_FIELDS, []) })),
);
export type HaRuleRow = z.output<typeof HaRulesAnswer>[number];

const GROUP_FIELDS = { nodes: rankedNodes, restricted: flag, nofailback: flag };

/** Groups exist in Proxmox VE 8, and in 9 until every node is upgraded. */
export const HaGroupsAnswer = z.array(
  z
    .looseObject({ group: name })
    .transform(({ group, ...row }) => ({ group, ...readFields(row, GROUP_FIELDS, ['type']) })),
);
export type HaGroupRow = z.output<typeof HaGroupsAnswer>[number];

const SCHEDULER_FIELDS = {
  ha: z.enum(['basic', 'static', 'dynamic']),
  'ha-auto-rebalance': flag,
  'ha-rebalance-on-start': flag,
};
const BALANCER_TUNING = ['threshold', 'method', 'hold-duration', 'margin'].map((key) => `ha-auto-rebalance-${key}`);

/** Proxmox answers with an object, although its schema announces a text such as `ha=static,ha-rebalance-on-start=1`. */
const properties = z.union([
  z.record(z.string(), z.unknown()),
  z.string().transform((list): object => Object.fromEntries(splitHaList(list).map((entry) => entry.split('=')))),
]);

export type HaSchedulerOptions = Understood<typeof SCHEDULER_FIELDS>;

/** This reads `crs` in `/cluster/options`. */
export const HaSchedulerField = z
  .unknown()
  .default({})
  .transform((crs): HaSchedulerOptions => {
    const { data } = properties.safeParse(crs);
    return data ? readFields(data, SCHEDULER_FIELDS, BALANCER_TUNING) : { unknownField: 'crs' };
  });
