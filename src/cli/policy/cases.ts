import { DateTime } from 'luxon';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import { rolesInConfig } from '../../access/explain.ts';
import { aspectsOf } from '../../access/plan-questions.ts';
import { circumstances, question } from '../../access/questions.ts';
import type { Config } from '../../config/schema.ts';
import type { Command } from '../../core/command.ts';
import { fail } from '../../core/failure.ts';
import { configuredServices, type Platform } from '../../core/platforms.ts';
import { type Judge, needLine, type Resource, type Verdict } from '../../core/policy.ts';

const oneGuest = z.strictObject({
  vmid: z.int().default(100),
  name: z.string().default(''),
  node: z.string().default(''),
  tags: z.array(z.string()).default([]),
  pool: z.string().optional(),
  protected: z.union([z.boolean(), z.literal('unknown')]).default(false),
});

/** One case of a team's own tests for its policies: a question in their words, and the answer they count on. */
const oneCase = z.strictObject({
  says: z.string().min(1).describe('What it shows, as a sentence.'),
  who: z.string().describe('A person of the config, a role, or nobody.'),
  asks: z.string().describe('A command such as ct stop, or an action such as approve.'),
  cluster: z.string().optional(),
  guest: oneGuest.optional().describe('What it is about; the cluster as a whole without it.'),
  sizes: z
    .strictObject({ cores: z.int().optional(), memoryMiB: z.int().optional(), diskGiB: z.int().optional() })
    .optional()
    .describe('What the guest is to get.'),
  also: z.array(z.string()).default([]).describe('Commands or actions whose effect it has on the guest, too.'),
  request: z
    .strictObject({
      by: z.string(),
      asks: z.string(),
      person: z.string().default(''),
      guests: z.array(oneGuest).default([]),
      risk: z.enum(['routine', 'disruptive', 'destructive']).optional(),
    })
    .optional()
    .describe('For approve, deny and withdraw: whose request, for which command, about whom, and for which guests.'),
  channel: z.string().default(''),
  at: z
    .string()
    .default('2026-01-06 12:00')
    .describe('Local time in the cluster, 2026-01-06 12:00 (a Tuesday) by default.'),
  risks: z.array(z.string()).default([]).describe('Dangers found in the plan.'),
  approvedBy: z.array(z.string()).default([]).describe('People or roles who approved.'),
  given: z
    .array(z.enum(['confirmed', 'typed', 'proven', 'secondFactor', 'reason', 'readonly']))
    .default([])
    .describe('What the requester has given, and readonly.'),
  expect: z.enum(['yes', 'no', 'needs']),
  needs: z.array(z.string()).optional().describe('Exactly what is missing, as the card says it.'),
  by: z.string().optional().describe('A policy that must have decided.'),
});
type Case = z.output<typeof oneCase>;

export interface Tested {
  readonly says: string;
  /** What came instead; undefined when it came out as expected. */
  readonly wrong?: string;
}

export interface TestingParts {
  readonly config: Config;
  readonly judge: Judge;
  /** Every role with itself and all it includes. */
  readonly roles: ReadonlyMap<string, readonly string[]>;
  readonly commands: readonly Pick<Command, 'name' | 'action' | 'risk'>[];
}

/** Runs the cases of one YAML file. Throws Failed when it is not one, or names what is not there. */
export function testPolicies(text: string, file: string, parts: TestingParts): readonly Tested[] {
  const document = parseDocument(text, { logLevel: 'error' });
  const bad = document.errors[0];
  if (bad) return refuse(file, bad.message.split('\n')[0] ?? 'this is not YAML');
  const read = z.array(oneCase).min(1).safeParse(document.toJS());
  if (!read.success) {
    const [issue] = read.error.issues;
    const at = issue?.path.map((part) => (typeof part === 'number' ? `case ${part + 1}` : String(part))).join(', ');
    return refuse(file, `${at ? `${at}: ` : ''}${issue?.message ?? 'it has an unknown form'}`);
  }
  return read.data.map((one) => {
    const wrong = against(one, answer(one, file, parts));
    return { says: one.says, ...(wrong === undefined ? {} : { wrong }) };
  });
}

function answer(one: Case, file: string, parts: TestingParts): Verdict {
  const { config, judge, roles, commands } = parts;
  const cluster = one.cluster ?? Object.keys(config.clusters)[0] ?? '';
  const entry = config.clusters[cluster];
  if (!entry)
    return refuse(
      file,
      cluster ? `${one.says}: the config has no cluster ${cluster}` : `${one.says}: the config has no cluster`,
    );
  const now = DateTime.fromSQL(one.at, { zone: entry.zone });
  if (!now.isValid) return refuse(file, `${one.says}: ${one.at} is not a time such as 2026-01-06 12:00`);
  const somebody = (name: string) => {
    const held = rolesInConfig(config, roles, name) ?? roles.get(name);
    if (!held && name !== 'nobody')
      return refuse(file, `${one.says}: ${name} is neither a person of the config nor a role`);
    return { id: name, roles: held ?? [] };
  };
  const command = commands.find(({ name, action }) => name === one.asks || action === one.asks);
  const { action, risk } = command ?? { action: one.asks, risk: 'control' };
  const who = somebody(one.who);
  const voters = one.approvedBy.map(somebody);
  const approvals: Record<string, number> = {};
  for (const role of voters.flatMap((voter) => voter.roles)) approvals[role] = (approvals[role] ?? 0) + 1;
  const platform: Platform = configuredServices(config)[0] ?? 'web';
  const scene = {
    person: { ...who, name: who.id, accounts: {} },
    place: { platform, channel: one.channel } as const,
    now: now.toMillis(),
    zone: entry.zone,
    readonly: config.readonly || entry.readonly || one.given.includes('readonly'),
  };
  const given = Object.fromEntries(
    one.given.filter((name) => name !== 'readonly').map((name) => [name, name === 'reason' ? 'because' : true]),
  );
  const asked = question(scene, action, risk, about(one, cluster, commands), {
    ...circumstances(scene, risk),
    riskCodes: one.risks,
    sizes: one.sizes,
    approvals,
    approvers: voters.length,
    ...given,
    ...(one.given.includes('typed') ? { confirmed: true } : {}),
  });
  const actions = effectsOf(one, action).map((name) => {
    const effect = commands.find((command) => command.name === name)?.action ?? name.replace(' ', '.');
    const its = judge.riskOf(effect);
    if (its === 'routine' || its === 'disruptive' || its === 'destructive')
      return { action: effect, risk: its } as const;
    return refuse(file, `${one.says}: ${name} is no command that changes something`);
  });
  if (actions.length === 0) return judge.decide(asked);
  const guest = { ...(one.guest ?? oneGuest.parse({})), cluster, type: 'lxc', actions, sizes: one.sizes } as const;
  const target = { kind: 'guest', id: String(guest.vmid), name: guest.name, vmid: guest.vmid } as const;
  const plan = { cluster, target, guests: [guest], risks: one.risks.map((code) => ({ code, says: '' })) };
  return judge.decideAll(asked, aspectsOf(plan, { action, risk }, false)).verdict;
}

/** Released tests describe a restore in place by its danger alone. */
function effectsOf({ also, risks }: Case, action: string): readonly string[] {
  const replaces = risks.includes('replaces-guest') && action.endsWith('.restore');
  return replaces ? [...also, action.replace('.restore', '.destroy')] : also;
}

/** Released tests may name these shipped policies, whose work others do now. */
const SUCCESSORS: Readonly<Record<string, string>> = {
  'common.replaces-typed': 'common.destroys-typed',
  'strict.replaces': 'strict.destructive',
};

function about(one: Case, cluster: string, commands: TestingParts['commands']): Resource {
  if (one.request) {
    const { by: requester, asks, person, guests } = one.request;
    const { action = asks, risk = 'disruptive' } = commands.find(({ name }) => name === asks) ?? {};
    return {
      type: 'Request',
      cluster,
      id: 'r',
      requester,
      command: asks,
      action,
      risk: one.request.risk ?? risk,
      person,
      guests,
    };
  }
  if (!one.guest) return { type: 'Cluster', cluster };
  const { pool, ...guest } = one.guest;
  return { type: 'Guest', cluster, ...guest, ...(pool === undefined ? {} : { pool }) };
}

function against(one: Case, { answer, needs, policies, why }: Verdict): string | undefined {
  const got = { allowed: 'yes', denied: 'no', needs: 'needs' }[answer];
  const missing = needs.map((need) => needLine(need));
  const told = `${got}${missing.length > 0 ? ` (${missing.join('; ')})` : why ? ` (${why})` : ''} [${policies.join(', ')}]`;
  if (got !== one.expect) return `expected ${one.expect}, got ${told}`;
  if (one.needs && [...one.needs].sort().join('\n') !== [...missing].sort().join('\n'))
    return `expected to need ${one.needs.join('; ')}, got ${told}`;
  if (one.by !== undefined && !policies.includes(SUCCESSORS[one.by] ?? one.by))
    return `expected ${one.by} to decide, got ${told}`;
  return undefined;
}

function refuse(file: string, why: string): never {
  return fail('bad-input', {
    what: `The tests in ${file} were not run`,
    why,
    next: 'correct the file; docs/policies.md shows how to write tests',
  });
}
