import { expect, test } from 'vitest';
import { openSite } from './examined-site.ts';

test('tokens of Slack in each other’s place are told as what they are', async () => {
  const { slack, site, examined } = await openSite();
  const { slack: chat, ...rest } = site();
  const { complaints } = await examined({ ...rest, slack: { ...chat, botToken: slack.appToken } });
  expect(complaints.join('\n')).toMatch(
    /FAIL {2}Slack: bot token: .* → botToken begins with xoxb-, appToken with xapp-/,
  );
});

test('every place and group of the config is asked for, and so is the file where the audit is anchored', async () => {
  const { slack, discord, site, examined } = await openSite();
  slack.group('S000SRE', ['U000ALICE']);
  slack.group('S000EMPTY', []);
  const whole = site();
  const { complaints, lines } = await examined({
    ...whole,
    clusters: {
      off: {
        ...whole.clusters.off,
        alerts: [{ slack: 'C000OPS', mentions: ['S000EMPTY'] }],
        approvals: { shownIn: [{ slack: 'C0SHOWN' }], escalateTo: ['S0CALLED', `role:${'9'.repeat(18)}`] },
      },
    },
    roles: { operator: { slackGroups: ['S000SRE', 'S0GONE'], discordRoles: [discord.role('sre'), '8'.repeat(18)] } },
    audit: { anchor: { chat: { slack: 'C0ANCHOR' }, file: 'no-folder/anchors.log' } },
  });
  const said = complaints.join('\n');
  for (const channel of ['C0SHOWN', 'C0ANCHOR'])
    expect(said).toMatch(new RegExp(`FAIL {2}Slack: channel ${channel}: `));
  for (const group of ['S0GONE', 'S0CALLED'])
    expect(said).toMatch(new RegExp(`FAIL {2}Slack: group ${group}: .*no_such_subteam → check the user group id`));
  expect(said).toMatch(/WARN {2}Slack: group S000EMPTY: nobody is in it → /);
  expect(lines.join('\n')).toContain('Slack: group S000SRE: 1 in it');
  for (const role of ['8', '9']) expect(said).toMatch(new RegExp(`FAIL {2}Discord: role ${role.repeat(18)}: .* → `));
  expect(lines.join('\n')).toContain(`Discord: role ${discord.role('sre')}: sre`);
  expect(said).toMatch(/FAIL {2}audit anchor: .*no-folder.* → /);
});

test('a site where nobody would be called for an approval or an emergency override is told so before the night it matters', async () => {
  const { site, examined } = await openSite();
  const { clusters, slack: chat } = site();
  const calls = async (off: object, more: object = {}) => {
    const config = { slack: chat, people: { vera: { slack: 'U000VERA', roles: ['viewer'] } }, ...more };
    const { lines } = await examined({ ...config, clusters: { off: { ...clusters.off, ...off } } });
    return lines.filter((line) => line.includes('off: calls'));
  };
  const nobody = /^WARN {2}off: calls: nobody on slack .* → .*escalateTo/;
  expect(await calls({})).toEqual([expect.stringMatching(nobody)]);
  // Oscar could answer, but hears nothing in Slack.
  const oscar = { people: { oscar: { discord: '2'.repeat(18), roles: ['operator'] } } };
  expect(await calls({}, oscar)).toEqual([expect.stringMatching(nobody)]);
  expect(await calls({ approvals: { escalateTo: ['S000SRE'] } })).toEqual([expect.stringMatching(/^ok /)]);
  expect(await calls({}, { roles: { sre: { includes: ['admin'], slackGroups: ['S000SRE'] } } })).toEqual([
    expect.stringMatching(/^ok /),
  ]);
  expect(await calls({ readonly: true })).toEqual([]);
});

test('who sets up changes alone learns that nobody can approve them, and what to write', async () => {
  const { site, examined } = await openSite();
  const { clusters, people, slack: chat } = site();
  const approvals = async (more: object = {}) => {
    const { lines } = await examined({ slack: chat, clusters, people, ...more });
    return lines.filter((line) => line.includes(' approvals: '));
  };
  expect(await approvals()).toEqual([
    'WARN  approvals: alice is the only person in the config, so nobody can approve what alice asks for → add a colleague with roles: ' +
      '[operator] under people:. If you work alone, write policy: { preset: solo }',
  ]);
  expect(await approvals({ policy: { preset: 'solo' } })).toEqual([]);
  expect(await approvals({ readonly: true })).toEqual([]);
  expect(await approvals({ people: { ...people, nina: { slack: 'U000NINA', roles: ['operator'] } } })).toEqual([]);
});
