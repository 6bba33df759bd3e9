import type { People } from '../access/people.ts';
import { checkOptions, parseStructured } from '../commands/parse.ts';
import type { Registry } from '../commands/registry.ts';
import { riskOf } from '../core/changes/risk.ts';
import type { Clock } from '../core/clock.ts';
import type { ChangeCommand, PlanContext } from '../core/command.ts';
import { Failed, fail, failure } from '../core/failure.ts';
import type { Log } from '../core/log.ts';
import type { Person } from '../core/person.ts';
import { fingerprint, type Plan, type Risk, riskKeys } from '../core/plan.ts';
import { planned } from '../core/plan-title.ts';
import type { Need } from '../core/policy.ts';
import type { RequestRecord, Vote } from '../core/request.ts';
import { LostLead, type Store } from '../core/store.ts';
import type { RunnerSide } from '../runs/parts.ts';
import { planChanges } from './plan-changes.ts';
import { type Planning, takesFactor } from './planning.ts';
import type { Requests } from './requests.ts';

/** Plans that a schedule may throw away for one thing that it asked for. */
const MOST_REPLANS = 10;

type Answer = Awaited<ReturnType<RunnerSide['lastCheck']>>;

export interface LastCheckParts {
  readonly store: Store;
  readonly people: People;
  readonly registry: Registry;
  readonly planning: Planning;
  readonly requests: Requests;
  readonly clock: Clock;
  readonly log: Log;
  readonly factor: PlanContext['factor'];
}

/** Plan, guards, votes and roles once more, right before the first intent; resuming after a crash never comes here. */
export class LastCheck {
  readonly #parts: LastCheckParts;

  constructor(parts: LastCheckParts) {
    this.#parts = parts;
  }

  async check(request: RequestRecord): Promise<Answer> {
    try {
      return await this.#check(request);
    } catch (error) {
      if (error instanceof Failed) return { go: false, failure: error.failure };
      if (error instanceof LostLead) throw error;
      // Nothing has run yet. If it was the store that broke, writing the failure down breaks as well and ends the bot.
      this.#parts.log.error(
        { run: request.id, error: String((error as Error)?.stack ?? error) },
        'an error in Bascule: the last check before a run failed',
      );
      return {
        go: false,
        failure: failure('internal', {
          what: `Not run: ${planned(request.plan)}`,
          why: 'an error in Bascule while it was planned again',
          next: `ask an admin to look in the bot’s log for ${request.id}`,
        }),
      };
    }
  }

  async #check(request: RequestRecord): Promise<Answer> {
    const { clock, people, requests } = this.#parts;
    if (requests.tooLate(request, clock.now())) {
      await requests.outdated(request);
      return { go: false, became: 'waiting' };
    }
    const command = this.#commandOf(request);
    const { person, doubt } = await people.identify(request.actor);
    if (doubt) return this.#askAgain(request, [], doubt);
    // Otherwise who asked could have approved it under the other name.
    if (person.id !== request.requester)
      return fail('changed', {
        what: `Not run: ${planned(request.plan)}`,
        why: `the account that asked belonged to ${request.requester}, and now belongs to ${person.id}`,
        next: 'ask for it again',
      });
    return (await this.#replaced(request, command, person)) ?? this.#count(request, person);
  }

  /** Throws Failed when what is stored is not what was approved, or would mean something else by now. */
  #commandOf(request: RequestRecord): ChangeCommand {
    const what = `Not run: ${planned(request.plan)}`;
    if (fingerprint(request.plan) !== request.fingerprint)
      return fail('changed', {
        what,
        why: 'the stored plan is not the one that was approved: somebody changed the store',
        next: `ask an admin to check {root}audit show id:${request.id}`,
      });
    const command = this.#parts.registry.commands.get(request.command);
    const same = command?.action === request.action && riskOf(command.risk, request.plan) === request.risk;
    if (!command || !('plan' in command) || !same || command.version !== request.plan.version)
      return fail('changed', {
        what,
        why: 'this version of Bascule plans the command differently',
        next: 'ask for it again',
      });
    return command;
  }

  /** Plans again; where that gives another plan, or a new danger, a new card asks for approval of it. */
  async #replaced(request: RequestRecord, command: ChangeCommand, person: Person): Promise<Answer | undefined> {
    const { planning, registry, requests } = this.#parts;
    const values = checkOptions(parseStructured(request.command, request.options, registry, ''), '');
    const plan = await planning.plan(command, values, {
      person,
      place: request.place,
      cluster: request.cluster,
      except: request.id,
      previous: request.plan,
    });
    const had = request.plan.risks.flatMap(riskKeys);
    const approved = new Set(had);
    const news = plan.risks.filter((risk) => riskKeys(risk).some((key) => !approved.has(key)));
    if (news.length === 0 && fingerprint(plan, had) === request.fingerprint) return undefined;
    await this.#notForEver(request);
    const { refused } = await requests.submit(command, request.options, plan, {
      person,
      actor: request.actor,
      place: request.place,
      replaces: request,
      note: [
        whyAgain(request.plan, news),
        ...planChanges(command, request.plan, plan, (guest) => planning.label(guest, person, request.place)),
      ].join('\n'),
    });
    if (refused)
      return fail('forbidden', { what: `Not run: ${planned(plan)}`, why: refused.why, next: 'ask an admin' });
    return { go: false, became: 'superseded' };
  }

  /** Judges it with the roles that everybody has now. */
  async #count(request: RequestRecord, person: Person): Promise<Answer> {
    const { clock, planning, store } = this.#parts;
    const { kept, dropped, doubt } = await this.#freshVotes(request);
    if (doubt) return this.#askAgain(request, [], doubt);
    const verdict = planning.judge(request, kept, person, request.place);
    const { answer, needs, policies, why } = verdict;
    const body = { last: true, answer, needs, policies, dropped: dropped.map((vote) => vote.person) };
    await store.audit([{ at: clock.now(), id: request.id, kind: 'verdict', who: 'bot', body }]);
    if (answer === 'allowed') return { go: true };
    if (answer === 'denied')
      return fail('forbidden', { what: `Not run: ${planned(request.plan)}`, why, next: 'ask an admin' });
    return this.#missing(request, kept, dropped, needs);
  }

  /** Votes that count no more, or for less, are asked for anew, and its card says whose. */
  #missing(
    request: RequestRecord,
    kept: readonly Vote[],
    dropped: readonly Vote[],
    needs: readonly Need[],
  ): Promise<Answer> {
    const { people } = this.#parts;
    // With fewer roles than when they voted; kept, they would be counted as before and come back here for ever.
    const fewer = request.votes.filter((vote) => {
      const now = kept.find((other) => other.person === vote.person && other.kind === vote.kind);
      return now !== undefined && vote.roles.some((role) => !now.roles.includes(role));
    });
    const named = (votes: readonly Vote[]) => votes.map((vote) => people.nameOf(vote.person)).join(', ');
    const plain = kept.filter((vote) => !vote.factor && takesFactor(vote.kind, needs));
    return this.#askAgain(
      request,
      [...dropped, ...fewer, ...plain],
      plain.length > 0
        ? `${named(plain)} approved without a second factor that still counts`
        : `${named([...dropped, ...fewer]) || 'somebody'} may no longer approve this`,
    );
  }

  async #askAgain(request: RequestRecord, dropped: readonly Vote[], note: string): Promise<Answer> {
    await this.#parts.requests.sendBack(request, dropped, note);
    return { go: false, became: 'waiting' };
  }

  /** A person sees every new plan; a schedule's would be approved and planned anew as fast as the bot can. */
  async #notForEver({ actor, id, plan }: RequestRecord): Promise<void> {
    if (actor.platform !== 'bot') return;
    // They are counted however long they took: a large cluster plans slowly.
    let earlier = id;
    for (let replans = 0; replans < MOST_REPLANS; replans += 1) {
      const asked = (await this.#parts.store.auditOf(earlier)).find(({ kind }) => kind === 'request');
      const replaces = asked?.body['replaces'];
      if (typeof replaces !== 'string') return;
      earlier = replaces;
    }
    fail('changed', {
      what: `Not run: ${planned(plan)}`,
      why: 'its plan changes each time it is made',
      next: 'check what keeps changing there; the schedule asks again when it is due',
    });
  }

  /** Votes with the roles their people hold now; who may not approve any more loses the vote. */
  async #freshVotes(
    request: RequestRecord,
  ): Promise<{ readonly kept: readonly Vote[]; readonly dropped: readonly Vote[]; readonly doubt?: string }> {
    const kept: Vote[] = [];
    const dropped: Vote[] = [];
    for (const vote of request.votes) {
      const { person, doubt } = await this.#parts.people.identify(vote.actor);
      if (doubt) return { kept, dropped, doubt };
      // A phone that was given up or exchanged since spoke for nobody.
      const enrolled = vote.factor ? await this.#parts.factor(vote.person) : undefined;
      const factor = enrolled !== undefined && enrolled.at <= vote.at;
      const may =
        (vote.kind !== 'approve' && vote.kind !== 'break-glass') ||
        this.#parts.planning.mayDecide(vote.kind, request, person, vote.place, factor).answer === 'allowed';
      // Clicks of one moment on two platforms did not see each other.
      const said = [request.requester, ...kept.filter(({ kind }) => kind === 'approve').map((one) => one.person)];
      const twin = vote.kind === 'approve' && said.some((id) => !this.#parts.people.surelyTwo(id, vote.person));
      if (may && !twin && person.id === vote.person) kept.push({ ...vote, roles: person.roles, factor });
      else dropped.push(vote);
    }
    return { kept, dropped };
  }
}

function whyAgain(before: Plan, news: readonly Risk[]): string {
  if (news.length > 0) return `new since the last plan: ${news.map((risk) => risk.says).join('; ')}`;
  if (!before.guests) return 'the plan changed with an update of Bascule, so it must be approved again';
  return 'the plan changed, so it must be approved again';
}
