import type { PolicyJudge, PolicyQuestion, PolicyVerdict } from '../../../../src/core/people/policy.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import type { NewAuditEntry, NewRequest } from '../../../../src/core/store/store.ts';
import type { Release } from './release.ts';
import { type CommandRow, callsOf, needsText, PRESETS, ROLES, seenIn } from './row.ts';
import type { SiteBot } from './site-bot.ts';

/**
 * Listens to a bot at three places: its questions to the policies, the request that it submits, and its audit. A line is
 * planned once, and the release's own code then judges that plan under each preset for each role.
 */

const ALLOWED: PolicyVerdict = { answer: 'allowed', needs: [], policies: [], why: '' };

/** Besides its own action, a command that only reads may ask for another. */
const ALSO_ASKS: Readonly<Record<string, string>> = { 'file show': 'file.contents', can: 'can.others' };

/** A preset knows no site's names, so questions that differ only in these share a verdict. Cedar costs most of the time. */
const NAMES = new Set(['guest', 'vmid', 'name', 'node']);

/** The bot builds its own judge, so the class is tapped until `stop`. */
export function listenToPolicies(release: Release) {
  const judges = PRESETS.map((preset) => {
    const config = release.configSchema.parse({ clusters: {}, policy: { preset } });
    return [preset, release.loadJudge(config)] as const;
  });
  const verdicts = new Map<string, PolicyVerdict>();
  const { prototype } = release.CedarJudge;
  const { allows, decideAll } = prototype;
  const tap = {
    judges,
    heard: [] as PolicyQuestion[],
    /** Who answers in the place of the bot's own judge. */
    instead: undefined as PolicyJudge | 'allow all' | undefined,
    stop: () => void Object.assign(prototype, { allows, decideAll }),
  };
  prototype.allows = function (question) {
    tap.heard.push(question);
    return allows.call(this, question);
  };
  prototype.decideAll = function (asked, aspects) {
    if (tap.instead === 'allow all') return { verdict: ALLOWED };
    for (const { action, resource, context } of aspects)
      tap.heard.push({ person: asked.person, action, resource, context: { ...asked.context, ...context } });
    const judge = tap.instead ?? this;
    const [preset] = judges.find(([, one]) => one === judge) ?? [];
    if (!preset) return decideAll.call(judge, asked, aspects) as never;
    const key = JSON.stringify([preset, asked, aspects], (name, value) => (NAMES.has(name) ? undefined : value));
    if (!verdicts.has(key)) verdicts.set(key, decideAll.call(judge, asked, aspects).verdict);
    return { verdict: verdicts.get(key)! };
  };
  return tap;
}

export type PolicyTap = ReturnType<typeof listenToPolicies>;

class NotStored extends Error {
  readonly request: NewRequest;
  constructor(request: NewRequest) {
    super('the recorder stores no request');
    this.request = request;
  }
}

type Observed = Omit<CommandRow, 'id'>;

/** Types a line, and stores no request for it, so that no line is in the way of the next. */
export async function observe(line: string, site: SiteBot, tap: PolicyTap, release: Release): Promise<Observed> {
  const { bot, store } = site;
  const { submit } = bot.requests;
  const { createRequest } = store;
  let planned: Observed | undefined;
  store.createRequest = (request) => Promise.reject(new NotStored(request));
  bot.requests.submit = async (command, options, plan, submitter) => {
    const early = tap.heard.filter(({ action }) => action === command.action).slice(0, 1);
    const needs: Record<string, string[]> = {};
    let stored: NewRequest | undefined;
    for (const [preset, judge] of tap.judges) {
      tap.instead = judge;
      needs[preset] = [];
      for (const role of ROLES) {
        tap.heard = [];
        const asker = { ...submitter, person: { ...submitter.person, roles: [role] } };
        const verdict = await submit.call(bot.requests, command, options, plan, asker).then(
          ({ refused }) => refused!,
          (error: unknown) => {
            if (!(error instanceof NotStored)) throw error;
            stored = error.request;
            return bodyOf<PolicyVerdict>(stored.audit, 'verdict');
          },
        );
        needs[preset].push(needsText(verdict));
      }
    }
    tap.instead = undefined;
    const approving = stored ? questionsToApprove(stored.record, command.risk, tap.heard[0]!, release) : [];
    planned = {
      command: command.name,
      outcome: 'planned',
      ...audited(stored && bodyOf(stored.audit, 'request')),
      calls: callsOf(site.withoutIds(plan)),
      seen: seenIn([...early, ...tap.heard, ...approving], release),
      needs,
    };
    return {};
  };
  const { seq } = await store.auditHead();
  tap.heard = [];
  try {
    await site.type(line);
  } finally {
    bot.requests.submit = submit;
    store.createRequest = createRequest;
  }
  return planned ?? withoutPlan(await store.auditFrom(seq, 100), tap, release);
}

const bodyOf = <B>(audit: readonly NewAuditEntry[], kind: string) => audit.find((one) => one.kind === kind)!.body as B;

function audited(body: { readonly options?: object } | undefined): Pick<CommandRow, 'audited'> {
  const options = Object.entries(body?.options ?? {}).map(([name, value]) => `${name}:${value}`);
  return options.length > 0 ? { audited: options.sort() } : {};
}

function questionsToApprove(request: RequestRecord, risk: string, like: PolicyQuestion, release: Release) {
  const context = { ...like.context, riskCodes: [], effects: [], sizes: undefined, confirmed: false };
  return release
    .decisionAspects('approve', request, { action: request.action, risk })
    .map((aspect) => ({ ...like, ...aspect, context: { ...context, ...aspect.context } }));
}

/** A command that only reads, one that acts on the bot itself, or a refusal. */
function withoutPlan(audit: readonly NewAuditEntry[], tap: PolicyTap, release: Release): Observed {
  const entries = audit.filter(({ body }) => typeof body['command'] === 'string');
  const [first] = entries;
  if (!first) return { outcome: 'not understood' };
  const command = String(first.body['command']);
  const refusal = entries.find(({ kind, body }) => kind === 'refused' || body['failure']);
  const { kind = 'by setup or policy' } = (refusal?.body['failure'] ?? {}) as { kind?: string };
  const own = release.commands.find(({ name }) => name === command)?.action;
  const questions = [own, ALSO_ASKS[command]].flatMap((one) => tap.heard.find(({ action }) => action === one) ?? []);
  const needsOf = (judge: PolicyJudge, role: string) => {
    const verdicts = questions.map((one) => judge.decide({ ...one, person: { ...one.person, roles: [role] } }));
    return needsText(verdicts.find(({ answer }) => answer !== 'allowed') ?? ALLOWED);
  };
  const needs = tap.judges.map(([preset, judge]) => [preset, ROLES.map((role) => needsOf(judge, role))]);
  return {
    command,
    outcome: refusal ? `refused ${kind}` : 'answered',
    ...audited(first.body),
    ...(questions.length > 0 && { seen: seenIn(questions, release), needs: Object.fromEntries(needs) }),
  };
}
