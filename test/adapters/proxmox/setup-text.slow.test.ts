import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { pveSetupText } from '../../../adapters/proxmox/setup-text.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { makeLog } from '../../../src/core/log.ts';
import { serveWebhooks } from '../../../src/monitoring/webhooks.ts';

/** The set-up texts are pasted into a real shell, and what they configure sends the recorded webhooks to the bot. */

const read = (path: string) => readFileSync(new URL(path, import.meta.url), 'utf8');
const RECORDED: Record<string, unknown>[] = JSON.parse(read('../../fixtures/recordings/backup-server/webhooks.json'));
const SECRET = 'a secret with $igns, a/b+c=';
const setup = { cluster: 'off', url: 'https://bot.example', hasSecret: true, reachable: true, replicates: false };
const inManual = /## From a Backup Server.*?```sh\n(.*?)\n```/s.exec(read('../../../docs/reference/alerts.md'))![1]!;

/** Returns the arguments of each call of Proxmox's programs. The secret is typed after the whole text. */
function paste(text: string, existing: readonly string[] = []): string[][] {
  const list = JSON.stringify(existing.map((name) => ({ name })));
  const standIns = ['pvesh', 'pveum', 'perl', 'proxmox-backup-manager'].map(
    (name) =>
      `${name}() { case "$*" in *'--output-format json') echo '${list}' ;; *) printf '%s\\t' "$@"; echo ;; esac; }`,
  );
  const printed = execFileSync('bash', { input: [...standIns, text, SECRET, ''].join('\n'), encoding: 'utf8' });
  return printed.split('\n').map((line) => line.split('\t'));
}

const valuesOf = (call: string[], option: string) => call.filter((_, index) => call[index - 1] === option);
const nameOf = (call: string[]) => valuesOf(call, '--name')[0] ?? valuesOf(call, 'create')[0];
const decode = (base64 = '') => Buffer.from(base64, 'base64').toString();
const pairsOf = (call: string[], option: string) =>
  valuesOf(call, option).map((text) => {
    const [, name = '', value] = /^name=([\w-]+),value=(.*)$/.exec(text) ?? [];
    return [name, decode(value)] as const;
  });

const render = (template: string, values: Record<string, unknown>) =>
  template.replace(/\{\{ (?:(escape|json) )?([\w.]+) \}\}/g, (_, helper, name) => {
    if (!helper) return String(values[name]);
    return helper === 'json' ? JSON.stringify(values[name]) : JSON.stringify(values[name]).slice(1, -1);
  });

async function startReceiver() {
  const config = configSchema.parse({
    clusters: { off: { urls: ['https://pve.example:8006'], token: 'a@pve!b=c', watch: { hookSecret: SECRET } } },
    pbs: { vault: { cluster: 'off', url: 'https://pbs.example:8007', token: 'a@pbs!b:c', hookSecret: SECRET } },
  });
  const receiver = await serveWebhooks({
    config,
    where: { host: '127.0.0.1', port: 0 },
    hear: async () => undefined,
    store: { queueWebhook: vi.fn(), nextWebhook: vi.fn(), forgetWebhook: vi.fn() },
    leading: () => true,
    clock: systemClock,
    log: makeLog('error'),
  });
  onTestFinished(() => receiver.stop());
  return receiver;
}

describe.each([
  ['Proxmox VE 8', pveSetupText({ ...setup, changes: [], major: 8 })],
  ['Proxmox VE 9', pveSetupText({ ...setup, changes: [], major: 9 })],
  ['a Backup Server', inManual.replace('NAME', 'vault')],
])('the webhook set-up for %s', (_, text) => {
  const callWith = (option: string) => paste(text).find((call) => call.includes(option))!;

  test('gives the matcher another name than its target, as Proxmox demands', () => {
    const [target, matcher] = [callWith('--url'), callWith('--target')];
    expect(valuesOf(matcher, '--target')).toEqual([nameOf(target)]);
    expect(nameOf(matcher)).not.toBe(nameOf(target));
  });

  test('ends with a test of the target', () => {
    expect(paste(text).flat().join(' ').trim()).toMatch(/(targets\/bascule\/test|target test bascule)$/);
  });

  test('pasted again, sets the new secret and creates nothing twice', () => {
    const calls = paste(text, ['bascule', 'all-to-bascule']);
    const target = calls.find((call) => call.includes('--url'))!;
    expect(target.join(' ')).toMatch(/^(set \S+\/webhook\/|notification endpoint webhook update )bascule --method/);
    expect(pairsOf(target, '--secret')).toEqual([['bot', SECRET]]);
    expect(calls.filter((call) => call.includes('--target'))).toEqual([]);
  });

  test('makes a target whose webhooks the bot accepts and understands', async () => {
    const { url, counts } = await startReceiver();
    const target = callWith('--url');
    const secrets = Object.fromEntries(pairsOf(target, '--secret').map(([name, value]) => [`secrets.${name}`, value]));
    const headers = Object.fromEntries(
      pairsOf(target, '--header').map(([name, value]) => [name, render(value, secrets)]),
    );
    const { pathname } = new URL(valuesOf(target, '--url')[0]!);
    for (const recorded of RECORDED) {
      const body = render(decode(valuesOf(target, '--body')[0]), recorded);
      expect({ cluster: 'off', ...JSON.parse(body) }).toEqual(recorded);
      const answer = await fetch(`${url}${pathname}`, { method: valuesOf(target, '--method')[0]!, headers, body });
      expect(await answer.text()).toBe('taken\n');
    }
    expect(counts).toMatchObject({ taken: 8, unparseable: 0 });
  });
});
