import { vi } from 'vitest';
import { readArguments } from '../../../../src/cli/arguments.ts';
import { askQuestions } from '../../../../src/cli/init/index.ts';
import { tokenScriptFor } from '../../../../src/cli/init/proxmox-questions.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { runWithPveum } from '../../../src/cli/init/token-programs.ts';
import { PEOPLE } from '../../../support/fakes/bot-world.ts';
import { openSlackWithApp } from '../../../support/fakes/local-servers.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import type { StoryWorld } from '../story-world.ts';

/** Oscar runs `bascule init` for a bot that only watches. The world gets its config, its token and its rights on the nodes. */
export async function setUpToWatch(world: StoryWorld, hasSsh: boolean): Promise<void> {
  const { simulator } = world;
  const { folder, put, read } = openTempFolder();
  const { botToken, appToken, apiUrl } = await openSlackWithApp({ [PEOPLE.oscar.slack]: 'oscar' });
  const { origin } = new URL(apiUrl);
  const chat = JSON.stringify({ botToken, appToken, apiUrl });
  const file = put('bascule.yaml', `slack: ${chat}\ngithub: { apiUrl: '${origin}', webUrl: '${origin}' }\n`);
  put('pveversion', `#!/bin/sh\necho pve-manager/${simulator.world.pve}\n`, 0o755);
  const token = put(
    'token',
    runWithPveum(tokenScriptFor({ url: simulator.urls[0]!, changes: false }), simulator, folder),
  );

  const cluster = `--cluster off --pve-address ${simulator.urls[0]} --fingerprint ${simulator.fingerprint}`;
  await init(file, `${cluster} --pve-token-file ${token} --slack-channel ops --slack-person oscar`);
  if (hasSsh) {
    const hostKeys = simulator.nodes.map((node) => {
      const { host, port, hostKey } = simulator.ssh(node);
      return `${node} ${host}:${port} ${hostKey}\n`;
    });
    put('bascule_ed25519', simulator.sshKey);
    await init(file, `--ssh --ssh-host-keys ${put('host-keys', hostKeys.join(''))}`);
    const [, verbs = ''] = /^\s*"verbs": (\[[^\]]*\])/m.exec(read('bascule-node-installer.sh')) ?? [];
    for (const node of simulator.nodes) simulator.nodeProgram(node).config!.verbs = JSON.parse(verbs);
  }
  const { pagers, store, keys } = world.config;
  world.config = { ...readConfig(file, {}), pagers, store, keys };
}

async function init(file: string, flags: string): Promise<void> {
  const parsed = readArguments(['init', '--no-start', '--config', file, ...flags.split(' ')]);
  if ('help' in parsed) throw new Error(parsed.help);
  const [output, env] = [vi.spyOn(process.stdout, 'write').mockReturnValue(true), { ...process.env }];
  try {
    await askQuestions(parsed.options);
  } finally {
    output.mockRestore();
    for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name];
  }
}
