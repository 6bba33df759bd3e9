import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { commands as allCommands } from '../../../handlers/index.ts';
import type { PolicyScene } from '../../../src/access/policy-questions.ts';
import { requestForPart } from '../../../src/access/single-requests.ts';
import { loadJudge } from '../../../src/app.ts';
import { configSchema } from '../../../src/config/schema.ts';
import type { PolicyVerdict } from '../../../src/core/people/policy.ts';
import { membersOfPlan } from '../../../src/core/plans/members.ts';
import type { RequestRecord, Vote } from '../../../src/core/plans/request.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { judgeDecision, judgePlan } from '../../../src/requests/plan-verdict.ts';
import { SeededRandom } from '../../fuzz/requests/seeded-random.ts';
import { NOW } from '../../support/commands/fake-cluster-reader.ts';
import { JOINT_CASES, severalGuests } from '../../support/commands/joint-requests.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { SEED, sweepSize } from '../../support/setup/extent.ts';

const read = (path: string) => readFileSync(new URL(path, import.meta.url), 'utf8');
const examples = [...read('../../../docs/reference/policies.md').matchAll(/```cedar\n(.*?)```/gs)].map(
  ([, text]) => text,
);

/** Each of these gives another answer if it is asked about the list as a whole, or under the first guest's command. */
const AGAINST_LISTS = `
@id("site.pool") permit (principal in Role::"dev", action in Action::"changes", resource)
when { context.early || (resource is Guest && resource has pool && resource.pool == "shop") };
@id("site.typed") forbid (principal, action in [Action::"vm.reboot", Action::"vm.start", Action::"vm.resize"], resource)
unless { context.typed && context.secondFactor };
@id("site.no-cluster") forbid (principal, action in Action::"changes", resource is Cluster) unless { context.early };
@id("site.shared") forbid (principal, action in [Action::"approve", Action::"deny"], resource)
when { resource.sharedTags.contains("prod") };
@id("site.vms") forbid (principal, action in [Action::"break-glass", Action::"withdraw"], resource)
when { resource.action like "vm.*" };
@id("site.one") forbid (principal, action == Action::"run.cancel", resource) when { resource.vmids == [303] };
@id("site.any") permit (principal in Role::"dev", action == Action::"approve", resource)
when { resource.pools.contains("shop") };`;

const commands = new Map(allCommands.map((command) => [command.name, command]));
const ROLES = [['operator'], ['admin', 'operator'], ['sre', 'operator'], ['shop', 'operator'], ['dba', 'sre'], ['dev']];
const strictest = (verdicts: readonly PolicyVerdict[]) =>
  ['denied', 'needs', 'allowed'].find((answer) => verdicts.some((verdict) => verdict.answer === answer));

function drawVotes(random: SeededRandom): readonly Vote[] {
  const factor = random.chance(0.6);
  const vote = (kind: string, person: string) =>
    ({
      kind,
      person,
      factor,
      roles: random.pick(ROLES),
      typed: random.chance(0.5),
      fingerprint: 'f1',
    }) as unknown as Vote;
  const approvals = Array.from({ length: random.below(4) }, (_, n) => vote('approve', `other${n}`));
  return [...approvals, vote(random.pick(['confirm', 'confirm', 'proof', 'break-glass']), 'alice')];
}

test.each([
  ['the examples of the manual', 'team', examples.join('\n')],
  ['the policies of a released site', 'strict', read('../../compatibility/site.cedar')],
  ['rules that a list could evade', 'solo', AGAINST_LISTS],
])('under %s, several guests get the strictest verdict that one of them gets alone', async (_, preset, rules) => {
  const config = configSchema.parse({
    slack: { botToken: 'x', appToken: 'x' },
    clusters: { off: { urls: ['https://192.0.2.1:8006'], token: 'x' } },
    people: { alice: { roles: ['admin'] } },
    roles: {
      sre: { includes: ['operator'] },
      shop: { includes: ['operator'] },
      dba: {},
      dev: { includes: ['viewer'] },
    },
    policy: { preset, directory: site({ 'site.cedar': rules }) },
  });
  const judge = loadJudge(config);
  const random = new SeededRandom(SEED);
  const patterns = Object.keys(JOINT_CASES);
  let disagreements = 0;
  for (let round = 0; round < sweepSize(330); round++) {
    const pattern = patterns[round % patterns.length]!;
    const traits = Array.from({ length: 2 + random.below(3) }, () => ({
      type: random.pick(['lxc', 'qemu'] as const),
      tags: ['prod', 'db', 'dev'].filter(() => random.chance(0.3)),
      pool: random.pick([undefined, 'shop', 'shop', 'shop', 'customers']),
    }));
    const asked = severalGuests(pattern, traits);
    const [joint, singles] = [await asked.together(), await asked.alone()];
    const judgingFor = (id: string) => {
      const person = { id, name: id, roles: random.pick(ROLES), accounts: {} };
      const now = NOW + random.below(168) * 3_600_000;
      const scene: PolicyScene = { person, place: joint.place, now, zone: 'UTC', readonly: false };
      return { commands, config, judge, scene, label: guestLabel };
    };
    const compare = (what: string, ask: (request: RequestRecord) => PolicyVerdict) => {
      const [together, alone] = [ask(joint), singles.map(ask)];
      expect(together.answer, `${what} ${pattern}, round ${round}`).toBe(strictest(alone));
      if (alone.some(({ answer }) => answer !== together.answer)) disagreements += 1;
      return { together, alone };
    };

    const [votes, asking] = [drawVotes(random), judgingFor('alice')];
    const { together, alone } = compare('ask for', (request) => judgePlan(request, votes, asking));
    for (const [n, { plan }] of membersOfPlan(joint.plan).entries()) {
      expect(together.why.includes(`${plan.target.vmid} ${plan.target.name}`)).toBe(alone[n]!.answer === 'denied');
      expect(judgePlan(requestForPart(joint, plan, commands), votes, asking)).toEqual({
        ...alone[n],
        policies: expect.arrayContaining([...alone[n]!.policies]),
      });
    }
    for (const action of ['approve', 'deny', 'withdraw', 'run.cancel', 'break-glass']) {
      const [given, deciding] = [
        { secondFactor: random.chance(0.5) },
        judgingFor(random.pick(['alice', 'ben', 'ben'])),
      ];
      compare(action, (request) => judgeDecision(action, request, given, deciding));
    }
  }
  expect(disagreements).toBeGreaterThan(0);
});
