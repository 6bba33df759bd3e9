import { everybody, finder, recordsOf } from '../access/github-links.ts';
import { mayRestoreGone } from '../access/gone-guests.ts';
import { type People, roleTable } from '../access/people.ts';
import { aspectsOf, decisionAspects, type OwnAction } from '../access/plan-questions.ts';
import { withProtection } from '../access/protection.ts';
import {
  changedResource,
  guestResource,
  guestsToSee,
  overrideVote,
  question,
  reading,
  requestResource,
  type Scene,
  tally,
} from '../access/questions.ts';
import type { ReadOnly } from '../access/read-only.ts';
import { scopedView } from '../access/visible-cluster.ts';
import { recordsFor } from '../access/visible-records.ts';
import { botHome } from '../config/bot-home.ts';
import type { Config } from '../config/schema.ts';
import type { ChangedGuest } from '../core/changes/change.ts';
import type { Check } from '../core/changes/check.ts';
import { checkedPlan } from '../core/changes/checked-plan.ts';
import { isAbove } from '../core/changes/risk.ts';
import type { Place } from '../core/chat.ts';
import type { Clock } from '../core/clock.ts';
import type { ClusterConnection, ClusterReader, Guest, VisibleCluster } from '../core/cluster.ts';
import type { ChangeCommand, PlanContext, Records } from '../core/command.ts';
import { seenCopies } from '../core/copies.ts';
import type { Defaults } from '../core/defaults.ts';
import { fail } from '../core/failure.ts';
import type { Github } from '../core/github.ts';
import type { NodeOrders } from '../core/keep-off.ts';
import type { NodeReader, SshConnection } from '../core/nodes.ts';
import type { Person } from '../core/person.ts';
import type { OffNode, Plan } from '../core/plan.ts';
import { PLATFORMS } from '../core/platforms.ts';
import type { Circumstances, HeldBack, Judge, Need, Resource, Verdict } from '../core/policy.ts';
import { guestLabel } from '../core/pve/operations.ts';
import { type RequestRecord, reasonOf, type Vote } from '../core/request.ts';
import type { Store } from '../core/store.ts';
import type { SystemReport } from '../core/systems.ts';
import { noNodes } from '../runs/no-nodes.ts';
import { outageOf } from './outages.ts';
import { refusedPart } from './refused-part.ts';
import { mayRunAgain } from './still-off.ts';
import { withUnseenPools } from './unseen-pools.ts';

export interface PlanningParts {
  readonly config: Config;
  readonly store: Store;
  readonly judge: Judge;
  readonly checks: readonly Check[];
  readonly clusters: ReadonlyMap<string, ClusterConnection>;
  /** Clusters without SSH access to their nodes have none. */
  readonly ssh: ReadonlyMap<string, Pick<SshConnection, 'reader'>>;
  readonly defaults: ReadonlyMap<string, Defaults>;
  readonly github: Github;
  readonly people: People;
  readonly readOnly: ReadOnly;
  readonly clock: Clock;
  /** As monitoring last saw them. */
  readonly systems?: (cluster: string) => readonly SystemReport[] | undefined;
  readonly orders: (cluster: string) => Promise<NodeOrders>;
  /** Whose second factors count. */
  readonly factor: PlanContext['factor'];
}

/** No policy may ask for more approvals (policies/needs.ts). */
const PLENTY = 9;

/** What a person may see, the plan of a command, and what policy says of both. Changes nothing. */
export class Planning {
  readonly #parts: PlanningParts;

  constructor(parts: PlanningParts) {
    this.#parts = parts;
  }

  /** An emergency override stands for every approval a policy can ask for, and for nothing else. */
  #inEmergency(votes: readonly Vote[], fingerprint: string): Partial<Circumstances> {
    const vote = overrideVote({ votes, fingerprint });
    if (!vote) return {};
    const roles = Object.keys(roleTable(this.#parts.config));
    return {
      approvals: Object.fromEntries(roles.map((role) => [role, PLENTY])),
      approvers: PLENTY,
      ...(vote.factor ? { secondFactor: true } : {}),
    };
  }

  scene(person: Person, place: Place, cluster: string): Scene {
    const { clock, config, readOnly } = this.#parts;
    return {
      person,
      place,
      now: clock.now(),
      zone: config.clusters[cluster]?.zone ?? 'UTC',
      readonly: readOnly.of(cluster) !== undefined,
    };
  }

  /** Whether a cluster is read-only just now. */
  holds(cluster: string): boolean {
    return this.#parts.readOnly.of(cluster) !== undefined;
  }

  /** What this person may see of a cluster. */
  viewFor(person: Person, place: Place, reader: ClusterReader): VisibleCluster {
    const scene = this.scene(person, place, reader.name);
    const { clusters, judge } = this.#parts;
    const sees = (guest: Guest) =>
      judge.allows(question(scene, 'guest.see', 'read', guestResource(reader.name, guest)));
    let seesAll: boolean | undefined;
    const view = scopedView(
      reader,
      judge.isBlind('guest.see') ? (guest) => (seesAll ??= sees(guest)) : sees,
      (node) => judge.allows(question(scene, 'node.see', 'read', { type: 'Node', cluster: reader.name, node })),
      (guest, where) => mayRestoreGone(judge, scene, guest, { ...where, clusters: [...clusters.keys()] }),
      judge.asksProtection('guest.see') ? (guests) => withProtection(guests, reader) : undefined,
    );
    if (!judge.asksProtection('file.contents')) return view;
    // Whether its files may be read is asked about the guest as it was found.
    return {
      ...view,
      findGuest: async (...wanted) => (await withProtection([await view.findGuest(...wanted)], reader))[0]!,
    };
  }

  /** Names of the clusters this person may know of. */
  clusters(person: Person, place: Place): readonly string[] {
    const { clusters, judge } = this.#parts;
    return [...clusters.keys()].filter((cluster) =>
      judge.allows(question(this.scene(person, place, cluster), 'cluster.see', 'read', { type: 'Cluster', cluster })),
    );
  }

  /** What the bot remembers, as far as this person may see it. */
  records(person: Person, place: Place): Records {
    const { judge, store } = this.#parts;
    const sees = (request: RequestRecord): boolean =>
      judge.allows(
        question(this.scene(person, place, request.cluster), 'request.see', 'read', requestResource(request)),
      );
    return recordsFor(store, sees, () => this.clusters(person, place));
  }

  nodes(cluster: string): NodeReader {
    return this.#parts.ssh.get(cluster)?.reader ?? noNodes(cluster);
  }

  /** Asked before a run that another process began goes on. */
  async mayRunAgain(cluster: string, off: OffNode, unseen: number): Promise<string | undefined> {
    const { clusters, config, store } = this.#parts;
    const reader = clusters.get(cluster)?.reader();
    if (!reader) return `cluster ${cluster} is no longer in the config`;
    const zone = config.clusters[cluster]?.zone ?? 'UTC';
    return mayRunAgain(off, unseen, { store, reader, nodes: this.nodes(cluster), zone });
  }

  defaults(cluster: string): Defaults {
    return (
      this.#parts.defaults.get(cluster) ??
      fail('internal', {
        what: 'Nothing was done: an error in Bascule',
        why: `there are no defaults for ${cluster}`,
        next: 'please report this',
      })
    );
  }

  async plan(
    command: ChangeCommand,
    values: Readonly<Record<string, unknown>>,
    who: { person: Person; place: Place; cluster: string; except?: string; previous?: Plan },
  ): Promise<Plan> {
    const { clusters, clock, config, github, people, store } = this.#parts;
    const connection = clusters.get(who.cluster);
    const settings = config.clusters[who.cluster];
    if (!connection || !settings)
      return fail('not-found', {
        what: `There is no cluster ${who.cluster}`,
        why: 'it is not in the config',
        next: `name one of ${[...clusters.keys()].join(', ')}`,
      });
    const everything = connection.reader();
    const kept = recordsOf(store, people);
    let underWay: Promise<readonly Plan[]> | undefined;
    const context: PlanContext = {
      asker: who.person,
      clock,
      root: rootOf(who.place, config),
      zone: settings.zone,
      reader: this.viewFor(who.person, who.place, everything),
      everything,
      defaults: this.defaults(who.cluster),
      bot: botHome(config),
      reserved: await store.reserved(who.cluster, who.except),
      underWay: () => (underWay ??= plansUnderWay(store, who.cluster, who.except)),
      ...(who.previous ? { previous: who.previous } : {}),
      ...(who.person.automation ? { heldBack: this.heldBack(who.person, who.place, who.cluster) } : {}),
      nodes: this.nodes(who.cluster),
      copies: seenCopies(this.#parts.systems?.(who.cluster)),
      outage: (node) => outageOf(store, who.cluster, node),
      keptOff: async () => (await this.#parts.orders(who.cluster)).keepOff,
      kept,
      records: this.records(who.person, who.place),
      github: { keys: (login, options) => github.keys(login, options) },
      factor: this.#parts.factor,
      rolesOf: (person) => people.sourcesOf(person),
      findPerson: finder(people, kept, who.place.platform),
      people: () => everybody(people, kept),
      clusters: this.clusters(who.person, who.place).flatMap((name) => {
        const other = name === who.cluster ? everything : clusters.get(name)?.reader();
        return other ? [{ name, reader: this.viewFor(who.person, who.place, other), nodes: this.nodes(name) }] : [];
      }),
    };
    const plan = await checkedPlan(command, values, context, this.#parts.checks);
    return withUnseenPools(plan, this.#parts.judge.pools, everything);
  }

  /** Second judgement: with the plan, and with the votes there are. */
  judge(
    request: Pick<RequestRecord, 'plan' | 'action' | 'risk' | 'requester' | 'fingerprint' | 'options'>,
    votes: readonly Vote[],
    person: Person,
    place: Place,
  ): Verdict {
    const { judge } = this.#parts;
    const { plan, requester, options } = request;
    const scene = this.scene(person, place, plan.cluster);
    const aspects = aspectsOf(plan, this.#ownAction(request), person.automation !== undefined);
    const decide = (counted: readonly Vote[]): Verdict => {
      const asked = reading(scene);
      const context = {
        ...asked.context,
        ...tally(counted, requester, request.fingerprint),
        ...this.#inEmergency(counted, request.fingerprint),
        reason: reasonOf({ options, requester, votes: counted }),
      };
      const { verdict, refused } = judge.decideAll({ ...asked, context }, aspects);
      if (!refused) return verdict;
      const part = refusedPart({
        plan,
        action: request.action,
        refused,
        isRaised: isAbove(refused.context.risk, judge.riskOf(request.action) ?? ''),
        label: (guest) => this.label(guest, person, place),
      });
      if (!part) return verdict;
      return { ...verdict, part: { ...part, why: verdict.why }, why: [...part.lines, verdict.why].join(' ') };
    };
    const all = decide(votes);
    // Where each yes takes a second factor, one without is none: what is missing is asked for as if it were not there.
    const counted = votes.filter((vote) => vote.factor || !takesFactor(vote.kind, all.needs));
    const verdict = counted.length < votes.length ? decide(counted) : all;
    return provable(request) ? verdict : { ...verdict, needs: verdict.needs.map(withoutProof) };
  }

  /** A request has the risk of its effects, which may be above that of its action. */
  #ownAction({ action, risk }: Pick<RequestRecord, 'action' | 'risk'>): OwnAction {
    return { action, risk: this.#parts.judge.riskOf(action) ?? risk };
  }

  /** `CT 103 robotoff`, or words that name no guest. */
  label(guest: ChangedGuest, person: Person, place: Place): string {
    const about = question(this.scene(person, place, guest.cluster), 'guest.see', 'read', changedResource(guest));
    return this.#parts.judge.allows(about) ? guestLabel(guest) : 'a guest that you may not see';
  }

  /** Where a rule binds the schedule in the whole cluster, no guest is held back: its request waits, or is refused. */
  heldBack(person: Person, place: Place, cluster: string): HeldBack {
    const { judge } = this.#parts;
    return (action, guest) => {
      if (judge.isBlind(action)) return undefined;
      const scene = this.scene(person, place, cluster);
      const ask = (resource: Resource) => judge.decide(question(scene, action, judge.riskOf(action) ?? '', resource));
      const { answer, policies, why } = ask(guestResource(cluster, guest));
      if (answer === 'allowed' || ask({ type: 'Cluster', cluster }).answer !== 'allowed') return undefined;
      return answer === 'denied' ? why : `policy ${policies.join(', ')} wants a person’s yes for it`;
    };
  }

  /** What policy says of a request as it stands; nothing once it does not wait any more. In doubt it only waits. */
  async standing(request: RequestRecord): Promise<Pick<Verdict, 'needs' | 'why'> & { readonly doubt?: string }> {
    if (request.state !== 'waiting') return { needs: [], why: '' };
    const { person, doubt } = await this.#parts.people.identify(request.actor);
    const verdict = this.judge(request, request.votes, person, request.place);
    if (person.automation && verdict.needs.some(ofRequester)) return { needs: [], why: NO_PERSON };
    return doubt ? { needs: verdict.needs, why: doubt, doubt } : verdict;
  }

  /** May this person approve, deny, cancel or stop this request? `secondFactor`: they show theirs. `now`: at another time. */
  mayDecide(
    action: string,
    request: RequestRecord,
    person: Person,
    place: Place,
    secondFactor = false,
    now?: number,
  ): Verdict {
    const scene = { ...this.scene(person, place, request.cluster), ...(now === undefined ? {} : { now }) };
    const { judge } = this.#parts;
    const asked = question(scene, action, 'control', requestResource(request), { secondFactor });
    // A brake is one for the whole.
    if (action !== 'approve' && action !== 'break-glass') return judge.decide(asked);
    const { verdict } = judge.decideAll(asked, decisionAspects(action, request, this.#ownAction(request)));
    return verdict.answer === 'denied' || this.#seesEveryGuest(request.plan, scene) ? verdict : UNSEEN;
  }

  #seesEveryGuest(plan: Plan, scene: Scene): boolean {
    return guestsToSee(plan).every((guest) => this.#parts.judge.allows(question(scene, 'guest.see', 'read', guest)));
  }
}

const UNSEEN: Verdict = { answer: 'denied', needs: [], policies: [], why: 'It changes a guest that you may not see.' };

async function plansUnderWay(store: Store, cluster: string, except: string | undefined): Promise<readonly Plan[]> {
  const requests = await store.requests({ cluster, states: ['approved', 'running'], limit: 1000 });
  return requests.filter(({ id }) => id !== except).map(({ plan }) => plan);
}

/** What nobody but who asked can give. */
const ofRequester = (need: Need): boolean =>
  need.kind !== 'approvals' && !(need.kind === 'second-factor' && need.of === 'approvers');

const NO_PERSON =
  'a policy asks this schedule for what only people can give, such as a reason. Next: an admin adds “principal is Person” to it';

/** A signature shows that an account belongs to whoever asked; it says nothing about anybody else. */
export function provable({ plan, requester }: Pick<RequestRecord, 'plan' | 'requester'>): boolean {
  return plan.target.kind === 'person' && plan.target.id === requester;
}

const YES = { approvers: 'approve', requester: 'confirm' } as const;

/** Whether a click of that kind counts only with a second factor. An override stands for whoever would have given one. */
export function takesFactor(verb: string, needs: readonly Need[]): boolean {
  const of = needs.find((need) => need.kind === 'second-factor')?.of;
  return of !== undefined && (verb === YES[of] || verb === 'break-glass');
}

function withoutProof(need: Need): Need {
  if (need.kind !== 'approvals') return need;
  const { orProof: _, ...rest } = need;
  return rest;
}

/** What stands before a command in texts: `/pve ` with its blank, `/` on Discord. */
export function rootOf(place: Pick<Place, 'platform'>, config: Pick<Config, 'slack'>): string {
  return PLATFORMS[place.platform].commandPrefix(config);
}
