import { expect } from 'vitest';
import { clusterStep } from '../../../../src/cli/init/add-cluster.ts';
import type { InitValues } from '../../../../src/cli/init/flags.ts';
import { createPrompter } from '../../../../src/cli/init/prompter.ts';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
import { openConversation } from './conversation.ts';

/** `bascule init` adds a cluster for a script, with every answer as an option. */
export async function openScriptedInit() {
  const simulator = await openSimulator({ ownAddresses: true });
  const terminal = openConversation();
  async function scripted(flags: InitValues, env: NodeJS.ProcessEnv = {}) {
    const answers = { get: () => undefined, keep: () => undefined, forget: () => undefined };
    const said: string[] = [];
    const talk = createPrompter({ flags, env, answers, say: (text) => said.push(text) });
    const draft = terminal.draft();
    await clusterStep({ file: terminal.file, flags, canAsk: false, usedFlags: new Set(), meant: {} }).run(talk, draft);
    return { draft, said: said.join('\n') };
  }

  const good = () => ({ 'pve-address': simulator.urls[0]!, fingerprint: simulator.fingerprint });
  const connects = () => scripted(good(), { PVE_TOKEN: simulator.token('bascule@pve!watch') });
  return { simulator, terminal, scripted, good, connects };
}

export const refusal = (why: string) =>
  expect.objectContaining({ failure: expect.objectContaining({ why: expect.stringContaining(why) }) });
