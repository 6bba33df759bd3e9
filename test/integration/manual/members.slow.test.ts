import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { sitePolicy } from '../../handlers/site-policy.ts';
import { PEOPLE } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

const guide = readFileSync(new URL('../../../docs/approvals.md', import.meta.url), 'utf8');
const section = guide.slice(guide.indexOf('### Let members start guests'));
const block = (language: string) => section.split(`\`\`\`${language}\n`)[1]!.split('```')[0]!;

const GROUP = { slackGroups: ['S0000DEV'] };

/** Vera is in the group, and has no other role. */
async function open(roles: object, policy?: string) {
  const people = { alice: PEOPLE.alice, vera: { ...PEOPLE.vera, roles: [] } };
  const world = await openTestWorld({ automations: [], config: { people, roles, ...(policy && sitePolicy(policy)) } });
  world.slack.group('S0000DEV', [PEOPLE.vera.slack]);
  return world;
}

test('with the guide’s policy, a member starts a tagged guest alone, and needs an approval for the rest', async () => {
  const { includes } = parse(block('yaml')).roles.members;
  const world = await open({ members: { includes, ...GROUP } }, block('cedar'));
  const { alice, vera } = world;
  for (const vmid of [110, 120]) world.guest(vmid)!.running = false;
  world.guest(120)!.config['tags'] = 'members';

  await vera.says('start 120');
  await vera.runsIt('120');
  await world.becomes('done');
  expect(world.guest(120)!.running).toBe(true);

  await vera.says('reboot 120');
  await alice.seesRequest('Approval needed', 'reboot CT 120');
  await vera.says('start 110');
  await alice.seesRequest('Approval needed', 'start CT 110');
});

test('an entry requester that only names a group gives the built-in role', async () => {
  const { alice, vera } = await open({ requester: GROUP });
  await vera.says('reboot 120');
  await alice.seesRequest('Approval needed', 'reboot CT 120');
});

test('it gains nothing where a policy names it, and the refusal says how to give the built-in role', async () => {
  const policy = '@id("site.own") permit (principal in Role::"requester", action == Action::"ct.start", resource);';
  const { vera } = await open({ requester: GROUP }, policy);
  await vera.says('ct reboot 120');
  expect(await vera.reads('ct reboot NOT ALLOWED', 'includes: [requester]')).not.toContain('role operator');
  await vera.says('status');
  await vera.reads('status NOT ALLOWED', 'includes: [requester]');
  await vera.says('ct stop 120');
  await vera.reads('ct stop NOT ALLOWED', 'you need the role operator');
});
