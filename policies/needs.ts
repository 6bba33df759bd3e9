// Finds out what a request still needs by asking the policies again with more. A policy says
// `forbid … unless { context.approvals.sre >= 2 }` and nothing else knows that number, so what the card asks for is
// always what the policies want.
import type { PolicyCircumstances, PolicyNeed } from '../src/core/people/policy.ts';
import { approvalsFrom } from './entities.ts';

export interface NeedsSearch {
  /** Asks the same question under other circumstances. An answer with an evaluation error is a no. */
  readonly isAllowed: (circumstances: PolicyCircumstances) => boolean;
  /** Every role, with all roles that it includes. */
  readonly roles: ReadonlyMap<string, readonly string[]>;
  readonly countedRoles: readonly string[];
  /** The least powerful role whose members may approve. The card names it when a policy counts people of any role. */
  readonly weakestApprover: () => string;
}

/** Votes by role, on top of those that were given. */
type Votes = ReadonlyMap<string, number>;

const NO_VOTES: Votes = new Map();

/** No policy may ask for more votes than this. Beyond it, the answer is a plain no. */
export const MAX_VOTES = 9;

/** After this many questions the search gives up on the fewest votes, and settles for a set in which none is spare. */
const MAX_QUESTIONS = 200;

// What the requester can add are bits, and sets of them are tried in the order of their sum. So a confirmation is
// preferred to typing, typing to a reason, and a second factor comes last.
const CONFIRMATION = 1;
const TYPING = 2;
const REASON = 4;
const SECOND_FACTOR = 8;
const ALL_INPUTS = CONFIRMATION | TYPING | REASON | SECOND_FACTOR;

const REQUESTER_INPUTS: readonly {
  bit: number;
  need: PolicyNeed;
  isGiven: (circumstances: PolicyCircumstances) => boolean;
}[] = [
  { bit: CONFIRMATION, need: { kind: 'confirmation' }, isGiven: ({ confirmed }) => confirmed },
  { bit: TYPING, need: { kind: 'typed-confirmation' }, isGiven: ({ typed }) => typed },
  { bit: REASON, need: { kind: 'reason' }, isGiven: ({ reason }) => reason !== '' },
  { bit: SECOND_FACTOR, need: { kind: 'second-factor', of: 'requester' }, isGiven: ({ secondFactor }) => secondFactor },
];

const hasBit = (bits: number, bit: number): boolean => (bits & bit) !== 0;

/** Adds everything that people could still give. If the policies refuse even this, nothing on a card can help. */
export function withEverythingGiven(circumstances: PolicyCircumstances, roles: Iterable<string>): PolicyCircumstances {
  const allVotes = new Map([...roles].map((role) => [role, MAX_VOTES]));
  return withProof(withInputs(withVotes(circumstances, allVotes, MAX_VOTES), ALL_INPUTS));
}

/**
 * Lists what is missing. Where somebody's approval and the requester's proof that the account is theirs would both do,
 * it names both. It asks for a proof alone only where nothing else will do. Call it only when the policies allow
 * {@link withEverythingGiven}.
 */
export function findNeeds(circumstances: PolicyCircumstances, search: NeedsSearch): readonly PolicyNeed[] {
  const needs = leastNeeds(circumstances, search);
  if (circumstances.proven) return needs ?? [];
  if (!needs) {
    const besidesProof = leastNeeds(withProof(circumstances), search);
    if (!besidesProof) return [];
    return [...besidesProof, { kind: 'proof' }];
  }
  if (!needs.some(isApprovals)) return needs;
  const isProofEnough = search.isAllowed(withProof(withInputs(circumstances, ALL_INPUTS)));
  if (!isProofEnough) return needs;
  return needs.map((need) => (isApprovals(need) ? { ...need, orProof: true } : need));
}

const isApprovals = (need: PolicyNeed): boolean => need.kind === 'approvals';
const isSecondFactor = (need: PolicyNeed): boolean => need.kind === 'second-factor';

/**
 * Finds the least that turns the no into a yes without adding a proof: no votes if that works, else the fewest, and of
 * the requester's inputs only those that cannot be left out. Returns undefined when only a proof would help, or when a
 * policy refuses something for having more approvals, which defeats the search.
 */
function leastNeeds(circumstances: PolicyCircumstances, search: NeedsSearch): readonly PolicyNeed[] | undefined {
  const withAllInputs = withInputs(circumstances, ALL_INPUTS);
  let votes = NO_VOTES;
  let people = 0;
  if (!search.isAllowed(withAllInputs)) {
    const fewest = fewestVotes(withAllInputs, search);
    if (!fewest) return undefined;
    votes = fewest;
    people = fewestPeople(withAllInputs, votes, search);
  }
  let voted = withVotes(circumstances, withIncludedRoles(votes, search.roles), people);
  // Those who approved with a second factor did not give one for the people who are still to approve.
  if (people > 0) voted = { ...voted, secondFactor: false };
  const inputs = fewestInputs(voted, search);
  if (inputs === undefined) return undefined;

  const fromRequester = REQUESTER_INPUTS.filter(({ bit }) => hasBit(inputs, bit)).map(({ need }) => need);
  const approvals = approvalNeeds(circumstances, votes, people, search);
  if (voted.approvers === 0 || !fromRequester.some(isSecondFactor)) return [...fromRequester, ...approvals];
  // Where somebody else approves, the second factor is theirs to give.
  const withoutFactor = fromRequester.filter((need) => !isSecondFactor(need));
  return [...withoutFactor, ...approvals, { kind: 'second-factor', of: 'approvers' }];
}

const withProof = (circumstances: PolicyCircumstances): PolicyCircumstances => ({ ...circumstances, proven: true });

function withInputs(circumstances: PolicyCircumstances, inputs: number): PolicyCircumstances {
  const addsReason = circumstances.reason === '' && hasBit(inputs, REASON);
  return {
    ...circumstances,
    // Typing the name is a confirmation too.
    confirmed: circumstances.confirmed || hasBit(inputs, CONFIRMATION) || hasBit(inputs, TYPING),
    typed: circumstances.typed || hasBit(inputs, TYPING),
    reason: addsReason ? 'a reason' : circumstances.reason,
    secondFactor: circumstances.secondFactor || hasBit(inputs, SECOND_FACTOR),
  };
}

function withVotes(circumstances: PolicyCircumstances, votes: Votes, people: number): PolicyCircumstances {
  const approvals = { ...circumstances.approvals };
  for (const [role, count] of votes) approvals[role] = approvalsFrom(circumstances, role) + count;
  return { ...circumstances, approvals, approvers: circumstances.approvers + people };
}

/** A vote of a role counts for every role that it includes. */
function withIncludedRoles(votes: Votes, roles: NeedsSearch['roles']): Votes {
  const counts = new Map<string, number>();
  for (const [role, count] of votes) {
    for (const included of roles.get(role) ?? [role]) counts.set(included, (counts.get(included) ?? 0) + count);
  }
  return counts;
}

const totalOf = (votes: Votes): number => [...votes.values()].reduce((sum, count) => sum + count, 0);

/** Both ends are included. */
const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, index) => from + index);

function fewestVotes(circumstances: PolicyCircumstances, search: NeedsSearch): Votes | undefined {
  const powerOf = (role: string): number => search.roles.get(role)?.length ?? 1;
  const weakestFirst = search.countedRoles.toSorted().sort((a, b) => powerOf(a) - powerOf(b));
  // This assumes plenty of people of any role. `fewestPeople` finds out afterwards how many are needed.
  const areEnough = (votes: Votes): boolean =>
    search.isAllowed(withVotes(circumstances, withIncludedRoles(votes, search.roles), MAX_VOTES));
  if (areEnough(NO_VOTES)) return NO_VOTES;
  let questions = 0;
  for (let total = 1; total <= MAX_VOTES; total++) {
    const candidates = distributions(weakestFirst, total);
    questions += candidates.length;
    if (questions > MAX_QUESTIONS) break;
    const found = candidates.find(areEnough);
    if (found) return found;
  }
  return votesWithNoneSpare(weakestFirst, areEnough);
}

/**
 * Lists every way to spread `total` votes over the roles, beginning with as many as possible for the first roles. When
 * there are too many ways to try, it lists just enough for the caller to notice that.
 */
function distributions(roles: readonly string[], total: number): Votes[] {
  const found: Votes[] = [];
  const distribute = (index: number, remaining: number, votes: Votes): void => {
    if (found.length > MAX_QUESTIONS) return;
    if (remaining === 0) {
      found.push(votes);
      return;
    }
    const role = roles[index];
    if (role === undefined) return;
    for (let count = remaining; count > 0; count--) {
      distribute(index + 1, remaining - count, new Map(votes).set(role, count));
    }
    distribute(index + 1, remaining, votes);
  };
  distribute(0, total, NO_VOTES);
  return found;
}

/** Starts with all votes and takes away those that are not missed, from the most powerful role down. */
function votesWithNoneSpare(weakestFirst: readonly string[], areEnough: (votes: Votes) => boolean): Votes | undefined {
  const votes = new Map(weakestFirst.map((role) => [role, MAX_VOTES]));
  if (!areEnough(votes)) return undefined;
  for (const role of weakestFirst.toReversed()) {
    const least = range(0, MAX_VOTES).find((count) => areEnough(new Map(votes).set(role, count)));
    votes.set(role, least ?? MAX_VOTES);
  }
  return new Map([...votes].filter(([, count]) => count > 0));
}

/** Finds how many more people must vote, for policies that count `approvers`. They are at least as many as the votes. */
function fewestPeople(circumstances: PolicyCircumstances, votes: Votes, search: NeedsSearch): number {
  const counts = withIncludedRoles(votes, search.roles);
  const least = totalOf(votes);
  const most = least + MAX_VOTES;
  return range(least, most).find((people) => search.isAllowed(withVotes(circumstances, counts, people))) ?? most;
}

function fewestInputs(circumstances: PolicyCircumstances, search: NeedsSearch): number | undefined {
  const given = REQUESTER_INPUTS.filter(({ isGiven }) => isGiven(circumstances));
  return range(0, ALL_INPUTS).find((inputs) => {
    const repeatsGiven = given.some(({ bit }) => hasBit(inputs, bit));
    const confirmsTwice = hasBit(inputs, CONFIRMATION) && hasBit(inputs, TYPING);
    return !repeatsGiven && !confirmsTwice && search.isAllowed(withInputs(circumstances, inputs));
  });
}

function approvalNeeds(
  circumstances: PolicyCircumstances,
  votes: Votes,
  people: number,
  search: NeedsSearch,
): readonly PolicyNeed[] {
  const afterVotes = withVotes(circumstances, withIncludedRoles(votes, search.roles), people);
  const byRole = [...votes.keys()].map((role) =>
    approvalNeed(role, approvalsFrom(circumstances, role), approvalsFrom(afterVotes, role)),
  );
  if (people <= totalOf(votes)) return byRole;
  // A policy wants more people than the roles account for, so the card asks for them under the weakest role that may approve.
  const role = search.weakestApprover();
  const otherRoles = byRole.filter((need) => need.role !== role);
  return [...otherRoles, approvalNeed(role, circumstances.approvers, afterVotes.approvers)];
}

const approvalNeed = (role: string, have: number, need: number) => ({ kind: 'approvals', role, have, need }) as const;
