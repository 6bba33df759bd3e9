import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { examineDiscord } from '../../../../adapters/discord/doctor.ts';
import { registerCommands } from '../../../../adapters/discord/register.ts';
import { shortMenuSpelling } from '../../../../src/core/commands/short-menu.ts';
import { full, menu, type Part, picker } from '../../../adapters/discord/command-picker.ts';
import { openDiscord } from '../../../support/fakes/local-servers.ts';

const spell = shortMenuSpelling(menu);
const short = picker(true);

describe('the short menu', () => {
  test.each(['/ct start', '/vm start', '/ct restore', '/vm recover', '/factor reset', '/ssh adopt', '/snapshot keep'])(
    'lacks %s, which is listed without discord.shortMenu',
    (name) => expect([short.has(name), full.has(name)]).toEqual([false, true]),
  );

  test.each(['/start', '/restore', '/ct create', '/vm create', '/ct list', '/node reboot', '/2fa reset'])(
    'has %s',
    (name) => expect(short.has(name)).toBe(true),
  );

  test('has every command with all of its options, under the name that cards print there', () => {
    const isFormerName = ({ description }: Part) => description?.startsWith('Same as ');
    const names = (options: readonly Part[] = []) =>
      options.filter((one) => !isFormerName(one)).map(({ name }) => name);
    for (const [name, options] of full) {
      expect(short.has(spell(name)), name).toBe(true);
      expect(names(short.get(spell(name))), name).toEqual(expect.arrayContaining(names(options)));
    }
  });

  test('has every command that a text of the bot names', () => {
    const cwd = resolve(import.meta.dirname, '../../../..');
    const source = globSync('{src,handlers}/**/*.ts', { cwd }).map((file) => readFileSync(resolve(cwd, file), 'utf8'));
    const named = [...source.join().matchAll(/(?:\{root\}|commandText\(')([a-z0-9]+)(?: ([a-z]+)\b|(?![\w ]))/g)];
    expect(named.length).toBeGreaterThan(100);
    // Only a site with scripts has that noun.
    const missing = named
      .filter(([, noun, verb]) => noun !== 'script' && !short.has(`/${noun}`) && !short.has(spell(`/${noun} ${verb}`)))
      .map(([text]) => text);
    expect(missing).toEqual([]);
  });

  test('has the commands of the guides as they are printed', () => {
    const cwd = resolve(import.meta.dirname, '../../../..');
    const pages = globSync(['README.md', 'docs/*.md'], { cwd }).map((file) => readFileSync(resolve(cwd, file), 'utf8'));
    const printed = [...pages.join().matchAll(/\/pve ([\w-]+ [\w-]+)/g)].map(([, words]) => `/${words}`);
    expect(printed).toContain('/ct create');
    expect(printed.filter((command) => spell(command) !== command)).toEqual([]);
  });

  test.each([
    ['Next: /ct unlock 103, then /vm destroy vmid:200.', 'Next: /unlock 103, then /destroy vmid:200.'],
    ['(/ssh adopt) or /node reboot ovh1', '(/ssh import) or /node reboot ovh1'],
    ['/ct create web, /help ct start', '/ct create web, /help ct start'],
    ['/srv/vm start and /ct start-up', '/srv/vm start and /ct start-up'],
  ])('spells %s as %s', (text, expected) => expect(spell(text)).toBe(expected));

  test('is what doctor expects only of a site that has chosen it', async () => {
    const discord = await openDiscord();
    const site = {
      botToken: discord.token,
      guildId: discord.guildId,
      apiUrl: discord.apiUrl,
      channels: [],
      roles: [],
    };
    await registerCommands({ ...site, shortMenu: true }, menu);
    const finding = async (shortMenu: boolean) =>
      (await examineDiscord({ ...site, shortMenu }, menu)).find(({ about }) => about === 'Discord: commands')?.state;
    expect([await finding(true), await finding(false)]).toEqual(['ok', 'warning']);
  });
});
