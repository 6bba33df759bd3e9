import { parsePropertyString } from '../../../src/core/pve/guest-config.ts';
import { isIsoImage } from '../../../src/core/pve/volumes.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { quoteWord } from '../../../src/core/text/quote-word.ts';
import { SIZE_KEYS } from '../resize/sizes.ts';
import { settingValueIn } from './changes.ts';
import { placeOfSetting } from './other-settings.ts';
import { SETTINGS_BY_NAME } from './table.ts';

type Option = readonly [name: string, value: string];

/** Translates `qm set 200 --balloon 0 --numa 1`. A line with anything else in it is not translated in part. */
export function translateSetLine([tool, verb, vmid = '', ...words]: readonly string[]) {
  if ((tool !== 'qm' && tool !== 'pct') || verb?.toLowerCase() !== 'set' || !/^\w[\w.,-]*$/.test(vmid))
    return undefined;
  const line = (command: string, options: readonly Option[]) =>
    [command, `vmid:${vmid}`, ...options.map(([name, value]) => `${name}:${quoteWord(value)}`)].join(' ');
  const flags = readFlags(words)?.map(withCdOption) ?? [];
  // The command refuses it with its place in Proxmox.
  const [foreign] = flags.find(([name]) => !SETTINGS_BY_NAME.has(name) && placeOfSetting(name)) ?? [];
  if (foreign) return { text: line('set', [[foreign, '-']]) };

  const sizes = flags.filter(([name]) => SIZE_KEYS.some((key) => key === name));
  const settings = flags.filter(([name]) => SETTINGS_BY_NAME.has(name));
  const cards = flags.filter(([name, value]) => /^(net|ipconfig)\d+$/.test(name) && value !== 'default');
  if (flags.length === 0 || sizes.length + settings.length + cards.length < flags.length) return undefined;
  const [number, otherNumber] = new Set(cards.map(([name]) => name.replace(/\D+/, '')));
  if (otherNumber) return { hint: 'change one network card at a time' };
  if (number) settings.push(...optionsOfCard(`net${number}`, cards.map(([, value]) => value).join(',')));

  const resize = line(tool === 'qm' ? 'vm resize' : 'ct resize', sizes);
  if (settings.length === 0) return { text: resize };
  if (sizes.length === 0) return { text: line('set', settings) };
  return {
    hint: cardText`this takes two requests: ${asCode(`{root}${resize}`)}, and then ${asCode(`{root}${line('set', settings)}`)}`,
  };
}

/** To Proxmox, `--cdrom` is `--ide2`. Any other line for a drive stays a setting that Bascule does not change. */
function withCdOption([name, value]: Option): Option {
  const key = name === 'cdrom' ? 'ide2' : name;
  if (!/^(ide|sata|scsi)\d+$/.test(key)) return [key, value];
  const { '': bare, file: medium = bare ?? '', media, size: _, ...others } = parsePropertyString(value);
  // Without `media=cdrom`, Proxmox would attach an image as a disk.
  const isInserted = isIsoImage(medium) && (name === 'cdrom' || media === 'cdrom');
  const isEmptied = medium === 'none' && (media ?? 'cdrom') === 'cdrom';
  return (isInserted || isEmptied) && Object.keys(others).length === 0 ? ['cdrom', `${key}=${medium}`] : [key, value];
}

/** Translates `qm clone 200 210 --name test --full`. Flags that the command lacks, such as `--target`, get a hint. */
export function translateCloneLine([tool, verb, vmid = '', copy = '', ...words]: readonly string[]) {
  const flags = readFlags(words)?.filter((flag) => !/^full,(1|yes|true|on)$/i.test(flag.join()));
  if (
    (tool !== 'qm' && tool !== 'pct') ||
    verb !== 'clone' ||
    !/^\w[\w.-]* \w[\w-]*$/.test(`${vmid} ${copy}`) ||
    !flags
  )
    return undefined;
  if (flags.some(([name]) => !['name', 'hostname', 'storage'].includes(name)))
    return {
      hint: cardText`${asCode('{root}clone')} makes a full copy of the current state, on the same node and in the same pool. It takes --name and --storage`,
    };
  const options = flags.map(([name, value]) => `${name === 'name' ? 'hostname' : name}:${quoteWord(value)}`);
  return { text: [`clone vmid:${vmid} ${/^\d+$/.test(copy) ? 'newid' : 'hostname'}:${copy}`, ...options].join(' ') };
}

function readFlags(words: readonly string[]): Option[] | undefined {
  const flags: Option[] = [];
  const isFlag = (word: string) => /^--?[a-z][\w-]*$/i.test(word);
  for (let index = 0; index < words.length; index += 1) {
    const [word = '', following] = words.slice(index);
    if (!isFlag(word)) return undefined;
    const name = word.replace(/^-+/, '').toLowerCase();
    const value = following === undefined || isFlag(following) ? undefined : following;
    if (value !== undefined) index += 1;
    if (name === 'delete') flags.push(...(value ?? '').split(/[,; ]+/).map((key) => [key, 'default'] as const));
    else flags.push([name, value ?? 'yes']);
  }
  return flags;
}

const ADDRESS_OPTIONS = { ip: 'address', gw: 'gateway', ip6: 'address6', gw6: 'gateway6' };

/** As in Proxmox, a whole line resets the rows that it leaves out. Unlike there, addresses and `link_down` stay. */
function optionsOfCard(key: string, line: string): readonly Option[] {
  const given = parsePropertyString(line);
  const names = new Map(Object.entries(ADDRESS_OPTIONS));
  for (const [name, { cardProperty }] of SETTINGS_BY_NAME) if (cardProperty) names.set(cardProperty, name);
  const options = [...names].flatMap(([property, name]): Option[] => {
    const row = SETTINGS_BY_NAME.get(name);
    if (row?.isInverted) return property in given ? [[name, settingValueIn(line, row)]] : [];
    const isReset = 'bridge' in given && SETTINGS_BY_NAME.has(name);
    return property in given || isReset ? [[name, given[property] ?? 'default']] : [];
  });
  const others = line.split(',').filter((part) => !names.has(part.replace(/=.*/, '')));
  return [['card', [key, ...others].join(',')], ...options];
}
