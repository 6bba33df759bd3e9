import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import type { Simulator } from '../../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { rootScriptsFor } from '../../../../src/cli/init/root-scripts.ts';
import { openSimulator, openSlackWithApp } from '../../../support/fakes/local-servers.ts';
import { openTerminal } from '../../../support/fakes/terminal.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { openConversation } from './conversation.ts';
import { standInForOwnLogin } from './own-login.ts';

/** `bascule init` runs its scripts through the admin's own login, and not everything goes well. */

let simulator: Simulator;
let folder: string;
beforeEach(async () => {
  simulator = await openSimulator({ ownAddresses: true, ssh: { programSha256: nodeProgramSha256() } });
  const slack = await openSlackWithApp();
  ({ folder } = openTempFolder());
  const config = {
    slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl },
    people: { alice: { slack: 'U000ALICE', roles: ['admin'] } },
    github: { apiUrl: `${simulator.urls[0]}/api/v3` },
  };
  writeFileSync(join(folder, 'bascule.yaml'), stringify(config), { mode: 0o600 });
  writeFileSync(join(folder, 'bascule_ed25519'), simulator.sshKey, { mode: 0o600 });
});

function init({ bin }: { bin: string }, ...more: string[]) {
  const words = ['init', '--no-start', '--no-wake', '--slack-channel', 'ops', '--pve-address', simulator.urls[0]!];
  return openTerminal([...words, ...more], folder, { PATH: `${bin}:${process.env['PATH']}` });
}
const cluster = () => parse(readFileSync(join(folder, 'bascule.yaml'), 'utf8')).clusters?.off;

test('init retries and remembers your SSH login, makes one token, asks anew after a stop, and can skip a node', async () => {
  const login = standInForOwnLogin(join(folder, 'login'), simulator);
  login.refuses('ovh1');
  login.refuses('ovh3');
  const first = init(login, '--login', 'alice', '--via', 'alice@gate.invalid');
  await first.answers('How much may the bot do?', 'everything');
  await first.sees('pveum user token add');
  await first.answers('Run it as root on', 'yes');
  await first.sees('No route to host');
  login.accepts('ovh1');
  await first.answers('Run it as root on', 'yes');
  await first.answers('Your SSH login (Enter for alice via alice@gate.invalid)', '');
  await first.answers('Take these?', 'back');
  await first.answers('Run it as root on', '');
  await first.answers('Take these?', '');
  const call = `-J alice@gate.invalid -l alice -- ${login.addressOf('ovh1')} sudo sh`;
  expect(login.calls()).toEqual([call, call]);
  await first.answers('Who else may approve changes?', 'nobody');
  await first.answers('Through which node do people log in', '');
  await first.answers('Which of these do you allow?', '200');
  await first.answers('Run it as root on ovh1, ovh2, ovh3, ovh4?', 'yes');
  await first.sees('It FAILED on ovh3.');
  await first.sees('or skip to go on with the other nodes.');
  await first.sees('Run it as root on');
  await first.sees(': ');
  first.press('\u0003');
  expect(await first.ended).toBe(130);
  expect(first.said()).toContain('--login alice --via alice@gate.invalid');

  const second = init(login);
  await second.answers('Keep these answers?', '');
  await second.answers('Run it as root on ovh1, ovh2, ovh3, ovh4?', 'yes');
  await second.answers('Run it as root on', 'skip');
  await second.sees('Skipped: ovh3.');
  await second.answers('Test the backups at night?', 'n');
  expect(await second.ended, second.said()).toBe(0);
  expect(login.scriptOn('ovh4')).toContain('/etc/bascule-node.json 200 <<');
  expect(cluster().admin).toEqual({ login: 'alice', via: 'alice@gate.invalid' });
  expect(login.calls().at(-1)).toContain('-J alice@gate.invalid -l alice');
  expect(Object.keys(cluster().shell.nodes)).toEqual(['ovh1', 'ovh2', 'ovh4']);
});

test('no token goes to a certificate that the node does not confirm, and an earlier yes runs nothing', async () => {
  const other = simulator.fingerprint.replace(/^../, (pair) => (pair === '00' ? '01' : '00'));
  const login = standInForOwnLogin(join(folder, 'login'), simulator, other);
  const asked = simulator.requests.length;
  const first = init(login);
  await first.answers('How much may the bot do?', '');
  await first.answers('Run it as root on', 'yes');
  await first.answers('Your SSH login', 'back');
  await first.answers('Run it as root on', 'yes');
  await first.answers('Your SSH login', '-oProxyCommand=x');
  await first.answers('Your SSH login', '');
  await first.sees('CAUTION: the node itself prints another certificate');
  await first.sees('Does the node print the same?');
  await first.sees(': ');
  first.press('\u0003');
  expect(await first.ended).toBe(130);
  expect(simulator.requests.slice(asked).filter(({ path }) => path !== '/access/domains')).toEqual([]);

  const second = init(login);
  await second.answers('Keep these answers?', '');
  await second.answers('Run it as root on', 'no');
  await second.sees('Does the node print the same?');
  expect(login.calls()).toHaveLength(1);
  expect(cluster()).toBeUndefined();
});

test('without a terminal, init logs in nowhere', () => {
  expect(rootScriptsFor({ login: 'root' }, new Set(), false, openConversation().draft())).toBeUndefined();
});
