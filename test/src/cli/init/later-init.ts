import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { vi } from 'vitest';
import { SITE_WORLDS, type Simulator } from '../../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { readArguments } from '../../../../src/cli/arguments.ts';
import { askQuestions, runInit } from '../../../../src/cli/init/index.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { Failed, plainFailure } from '../../../../src/core/failure.ts';
import { openSimulator, openSlackWithApp } from '../../../support/fakes/local-servers.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';

export const watch = (simulator: Simulator) => simulator.token('bascule@pve!watch');

/** `bascule init` on a set-up that has the cluster `first` already. */
export async function openLaterInit() {
  const ssh = { programSha256: nodeProgramSha256() };
  const world = { ...SITE_WORLDS.homelab(), cluster: 'lyon' };
  const first = await openSimulator({ speed: 0, ownAddresses: true });
  const lyon = await openSimulator({ speed: 0, world, ssh });
  const slack = await openSlackWithApp({ U000ALICE: 'alice', U000OSCAR: 'oscar' });
  slack.world.listed.set('C000LYON', { name: 'lyon' });
  const { folder, put } = openTempFolder();
  put(
    'bascule.yaml',
    `# ours
slack: { botToken: '\${env:SLACK_BOT_TOKEN}', appToken: '\${env:SLACK_APP_TOKEN}', apiUrl: '${slack.apiUrl}' }
clusters:
  off: # the old one
    urls: [${first.urls[0]}]
    token: \${env:PVE_TOKEN}
    fingerprints: ['${first.fingerprint}']
    readonly: true
    alerts: [{ slack: C000OPS, mentions: [here] }]
    digest: { at: '07:30' }
# who may
people:
  alice: { slack: U000ALICE, roles: [admin] }
`,
  );
  put(
    'bascule.env',
    `SLACK_BOT_TOKEN=${slack.botToken}\nSLACK_APP_TOKEN=${slack.appToken}\nPVE_TOKEN=${watch(first)}\n`,
  );

  const config = () => readConfig(join(folder, 'bascule.yaml'), {});
  const files = () =>
    Object.fromEntries(
      readdirSync(folder)
        .filter((name) => /^(bascule\.|pve-root)/.test(name))
        .map((name) => [name, readFileSync(join(folder, name), 'utf8')]),
    );
  const address = ({ urls, fingerprint }: Simulator, node = 0) =>
    `--pve-address ${urls[node]} --fingerprint ${fingerprint}`;
  const adding = (simulator: Simulator, token = watch(simulator)) =>
    `${address(simulator)} --pve-token-file ${put('token', token)}`;

  /** Resolves with what a script sees, and `exit` with the code. The check at the end takes a second. */
  async function init(line: string, { env = {}, isChecked = false } = {}): Promise<string> {
    const parsed = readArguments([
      'init',
      '--no-start',
      '--config',
      join(folder, 'bascule.yaml'),
      ...line.split(' ').filter(Boolean),
    ]);
    if ('help' in parsed) throw new Error(parsed.help);
    let said = '';
    const output = vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
      said += String(text);
      return true;
    });
    const before = { ...process.env };
    Object.assign(process.env, env);
    try {
      const code = isChecked ? await runInit(parsed.options) : await askQuestions(parsed.options).then(() => 0);
      return `${said}exit ${code}`;
    } catch (error) {
      if (error instanceof Failed) return `${said}${error.why}\n${plainFailure(error.failure).next}\nexit 1`;
      throw error;
    } finally {
      output.mockRestore();
      for (const name of Object.keys(process.env)) delete process.env[name];
      Object.assign(process.env, before);
    }
  }
  return { first, lyon, folder, put, config, files, address, adding, init };
}
