import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { monitoringOnlyConfig } from '../../../bin/generate/manual.ts';
import { schedules } from '../../../handlers/index.ts';
import { parseConfig } from '../../../src/config/read.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { read } from './pages.ts';

const EXAMPLE = read('bascule.example.yaml');
const ENV = {
  SLACK_BOT_TOKEN: 'xoxb-1',
  SLACK_APP_TOKEN: 'xapp-1',
  SLACK_SIGNING_SECRET: 'signs',
  DISCORD_BOT_TOKEN: 'discord-1',
  PVE_TOKEN: 'bascule@pve!watch=secret',
  GITHUB_TOKEN: 'x',
  PVE_HOOK_SECRET: 'longer-than-sixteen-characters',
  PBS_TOKEN: 'bascule@pbs!watch:secret',
  KUBERNETES_TOKEN: 'a-token-that-may-only-list',
  NODE_KEY: '-----BEGIN OPENSSH PRIVATE KEY-----',
  NTFY_TOPIC: 'night-shift',
  TELEGRAM_TOKEN: '123456:token',
  MATRIX_TOKEN: 'token',
  MATTERMOST_WEBHOOK: 'https://chat.example.org/hooks/key',
  TEAMS_WEBHOOK: 'https://flow.example.org/invoke?sig=key',
  DATABASE_URL: 'postgresql://127.0.0.1/bascule',
};

describe('bascule.example.yaml', () => {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-docs-'));
  const file = join(folder, 'bascule.yaml');
  mkdirSync(join(folder, 'scripts'));
  writeFileSync(join(folder, 'site.conf'), 'server { server_name {domain}; proxy_pass http://{address}:{port}; }\n');
  writeFileSync(join(folder, 'scripts', 'base.sh'), '#!/bin/sh\napt-get update\n');
  writeFileSync(join(folder, 'scripts', 'prune-logs.sh'), '#!/bin/sh\ndf -h\n');
  afterAll(() => rmSync(folder, { recursive: true }));

  test('starts with a watch-only config of at most 15 lines', () => {
    const text = monitoringOnlyConfig();
    expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(15);
    const config = parseConfig(text, 'bascule.yaml', ENV);
    expect(config.readonly).toBe(true);
    expect(Object.keys(config.clusters)).toHaveLength(1);
    expect([config.slack, config.discord].filter((one) => one !== undefined)).toHaveLength(1);
    expect(config.store).toEqual({ file: expect.stringContaining('bascule.sqlite') });
  });

  test('is valid as it stands', () => {
    expect(() => parseConfig(EXAMPLE, 'bascule.yaml', ENV)).not.toThrow();
  });

  test('every block that is commented out is valid in its place', () => {
    const base = monitoringOnlyConfig();
    const blocks = EXAMPLE.split(/^# -{10,}$/m)[1]!
      .split(/\n(?!#)/)
      .flatMap((paragraph) => alternatives(paragraph))
      .filter((block) => block.trim() !== '');
    expect(blocks.length).toBeGreaterThan(5);
    for (const block of blocks) {
      const keys = [...block.matchAll(/^(\w+):/gm)].map(([, key]) => key!);
      expect(keys, block).not.toEqual([]);
      expect(() => parseConfig(`${without(base, keys)}${block}\n`, file, ENV), block).not.toThrow();
    }
    const shown = new Set(blocks.flatMap((block) => [...block.matchAll(/^(\w+):/gm)].map(([, key]) => key!)));
    const missing = Object.keys(configSchema.shape).filter((key) => !shown.has(key) && !base.includes(`${key}:`));
    expect(missing).toEqual([]);
  });

  test('shows nodes, access, scripts, snapshots, alerts and schedules, and schedules that exist', () => {
    const [, block] = /^(# clusters:\n(?:#.*\n)+)/m.exec(EXAMPLE.split(/^# -{10,}$/m)[1]!) ?? [];
    const [text] = alternatives(block!);
    const { home } = parseConfig(`${without(monitoringOnlyConfig(), ['clusters'])}${text}\n`, file, ENV).clusters;
    expect(home?.shell?.nodes).toHaveProperty('ovh1');
    expect(home?.house.ssh.jump?.node).toBe('ovh1');
    expect(home?.house.scripts).toHaveProperty('base');
    expect(home?.house.snapshots).toHaveLength(1);
    expect(home?.alerts).toHaveLength(2);
    const [, lines] = /^# automations:\n((?:# {3}.*\n)+)/m.exec(EXAMPLE)!;
    const named = [...lines!.matchAll(/^# {3}([\w-]+):/gm)].map(([, name]) => name!);
    expect(named.length).toBeGreaterThan(1);
    expect(named.filter((name) => !schedules.some((one) => one.name === name))).toEqual([]);
  });

  test('holds no address of a real machine', () => {
    const addresses = [...EXAMPLE.matchAll(/https:\/\/([\d.]+):/g)].map(([, address]) => address!);
    expect(addresses.length).toBeGreaterThan(0);
    expect(addresses.filter((address) => !address.startsWith('192.0.2.'))).toEqual([]);
  });
});

/** A commented paragraph without its marks and prose; a key that comes twice makes two alternatives. */
function alternatives(paragraph: string): string[] {
  const lines = paragraph
    .split('\n')
    .filter((line) => /^# {1,}\S/.test(line))
    .map((line) => line.slice(2))
    .filter((line) => /^( +|\w+:( |$))/.test(line));
  const blocks: string[][] = [[]];
  const keys = new Set<string>();
  for (const line of lines) {
    const key = /^(\w+):/.exec(line)?.[1];
    if (key && keys.has(key)) blocks.push([]);
    if (key) keys.add(key);
    blocks.at(-1)!.push(line);
  }
  return blocks.map((block) => block.join('\n'));
}

/** A config without some of its top-level keys. */
function without(text: string, keys: readonly string[]): string {
  let drop = false;
  return text
    .split('\n')
    .filter((line) => {
      const key = /^(\w+):/.exec(line)?.[1];
      if (key) drop = keys.includes(key);
      return !drop;
    })
    .join('\n');
}
