import { stripVTControlCharacters } from 'node:util';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { openSimulator, openSlackWithApp } from '../../../support/fakes/local-servers.ts';
import { openTerminal } from '../../../support/fakes/terminal.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';

/** `bascule init` at a real terminal, against a simulated cluster and a local Slack. */
export async function openFirstInit() {
  const simulator = await openSimulator({
    taskMs: 20,
    ownAddresses: true,
    ssh: { programSha256: nodeProgramSha256() },
  });
  const slack = await openSlackWithApp({ U000ALICE: 'Alice Martin', U000OSCAR: 'Oscar' });
  const { folder, put, read } = openTempFolder();
  put(
    'bascule.yaml',
    `# written by hand
slack: { botToken: '\${env:SLACK_BOT_TOKEN}', appToken: '\${env:SLACK_APP_TOKEN}', apiUrl: '${slack.apiUrl}' } # ours
people:
  alice: { slack: U000ALICE, roles: [admin] }
`,
    0o644,
  );
  put('bascule.env', `SLACK_BOT_TOKEN=${slack.botToken}\nSLACK_APP_TOKEN=${slack.appToken}\n`);
  const config = () => read('bascule.yaml');
  const start = (args: string[] = [], env = {}) => openTerminal(['init', ...args], folder, env);
  /** With the chat settled. */
  const init = (...args: string[]) =>
    start(['--no-start', '--slack-channel', '#ops', '--slack-person', 'Alice Martin', ...args]);
  const address = () => simulator.urls[0]!.replace('https://', '');

  /** Answers what is asked about a cluster that the bot may change. Alice is the admin, and Oscar approves. */
  async function allowsChanges(cluster = simulator) {
    const flags = ['--pve-address', cluster.urls[0]!, '--fingerprint', cluster.fingerprint];
    const person = init(...flags, '--no-wake', '--approver', 'Oscar');
    await person.answers('How much may the bot do?', 'change');
    await person.answers('Run it as root on', 'no');
    await person.answers('Paste the last line', cluster.token('bascule@pve!operate'));
    await person.answers('Take these?', '');
    await person.answers('Test the backups at night?', '');
    return person;
  }

  /** What is on the screen, without what differs from run to run. */
  const plain = (screen: string) =>
    stripVTControlCharacters(screen)
      .replaceAll('\r', '')
      .replaceAll(simulator.fingerprint, '00:11:22:…:FF')
      .replaceAll(/127\.0\.0\.(1\d):\d+/g, '192.0.2.$1')
      .replaceAll(`${folder}/`, '')
      .replaceAll(/(?<=^|at )\d\d:\d\d:\d\d/gm, '08:00:00')
      .replaceAll(/all \d+ read-only/g, 'all read-only')
      .replaceAll(/(manifest_json=).*/g, '$1…');
  return { simulator, slack, folder, put, read, config, start, init, allowsChanges, address, plain };
}
