import { expect, test, vi } from 'vitest';
import { confirmCertificate } from '../../../../src/cli/init/proxmox-questions.ts';
import { openScriptedInit, refusal } from './scripted-init.ts';

test('without a terminal, init needs the right --fingerprint, and names each missing option', async () => {
  const { simulator, scripted, good } = await openScriptedInit();
  await expect(scripted({})).rejects.toEqual(refusal('--pve-address is missing'));
  await expect(scripted({ 'pve-address': simulator.urls[0]! })).rejects.toEqual(refusal('--fingerprint is missing'));
  await expect(scripted({ ...good(), fingerprint: 'yes' })).rejects.toEqual(refusal('This is not the certificate of'));
  await expect(scripted(good())).rejects.toEqual(refusal('--pve-token-file is missing'));
});

test('a release of Proxmox is refused if it is too old, and named if it is untried', async () => {
  const { simulator, connects } = await openScriptedInit();
  const connectTo = (version: string) => {
    simulator.faults.clear();
    simulator.failNext({ path: '/version', times: 99 }, { status: 200, reason: 'OK', body: { data: { version } } });
    return connects();
  };
  await expect(connectTo('7.4-17')).rejects.toEqual(refusal('needs Proxmox VE 8 or newer, and this is 7.4-17'));
  expect((await connectTo('10.0.1')).said).toContain('Proxmox VE 10.0.1 is untried');
});

test('a fingerprint that the node prints over SSH spares the question only if it matches', async () => {
  const { urls, fingerprint } = (await openScriptedInit()).simulator;
  const prompter = { say: vi.fn(), text: () => Promise.reject(new Error('asked')) };
  const confirm = (printed: string) => confirmCertificate(prompter as never, urls[0]!, 'pve', printed);
  expect(await confirm(fingerprint)).toEqual({ fingerprints: [fingerprint] });
  await expect(confirm(fingerprint.replaceAll(/\w/g, '0'))).rejects.toThrow('asked');
});
