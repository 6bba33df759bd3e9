import { stripVTControlCharacters } from 'node:util';
import { onTestFinished } from 'vitest';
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
  function start(args: string[] = [], env = {}) {
    const person = openTerminal(['init', ...args], folder, env);
    onTestFinished(() => void person.kill());
    return person;
  }
  /** With the chat settled. */
  const init = (...args: string[]) =>
    start(['--no-start', '--slack-channel', '#ops', '--slack-person', 'Alice Martin', ...args]);
  const address = () => simulator.urls[0]!.replace('https://', '');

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
  return { simulator, slack, folder, config, start, init, address, plain };
}
