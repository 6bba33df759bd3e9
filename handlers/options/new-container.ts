import {
  DNS_LABEL,
  defineOption,
  labelReader,
  NO_WORDS,
  type OptionReading,
  patternReader,
  quoteTyped,
  sizeReader,
  wholeNumberBetween,
  YES_WORDS,
} from './define.ts';

/** A hostname is one DNS label in lower case. Digits alone are refused, since `vmid:` takes both numbers and names. */
export const hostnameOption = defineOption({
  summary: 'Name of the new container: letters, digits, hyphens',
  example: 'hostname:robotoff',
  alsoNamed: 'name',
  read: (text): OptionReading<string> => {
    if (text.length > 63) return { problem: `the hostname has ${text.length} characters, 63 are allowed` };
    const bad = /[^a-z0-9-]/i.exec(text)?.[0];
    if (bad !== undefined)
      return {
        problem: `${bad === ' ' ? 'A space' : quoteTyped(bad)} cannot be in a hostname: letters, digits and hyphens only`,
      };
    if (!DNS_LABEL.test(text))
      return { problem: `the hostname ${quoteTyped(text)} must begin and end with a letter or digit` };
    if (/^\d+$/.test(text)) return { problem: `the hostname ${quoteTyped(text)} would be mistaken for a vmid` };
    return { value: text.toLowerCase() };
  },
});

/** The number of a guest that does not exist yet. */
export const newVmidOption = defineOption({
  summary: 'Number of the new container; default: the next free one',
  example: 'vmid:112',
  ...wholeNumberBetween('a vmid', 100, 999_999_999),
});

/** A person who types the vmid once more is stopped at a mistake before there is a plan. */
export const confirmOption = defineOption({
  summary: 'The number again, as confirmation; otherwise the card asks for it',
  example: 'confirm:…',
  ...wholeNumberBetween('a vmid', 100, 999_999_999),
});

export const templateOption = defineOption<string>({
  summary: 'Template, or the beginning of its name; downloaded where the node lacks it',
  example: 'template:debian-13',
  completes: 'template',
  takes: 'words',
  read: (text) => {
    const isName = /^[A-Za-z0-9][A-Za-z0-9._+~:/-]{0,250}(?: \d[\d.]{0,9})?$/.test(text) && !text.includes('..');
    if (!isName) return { problem: `${quoteTyped(text)} is not the name of a template` };
    // People type `Debian 12` for `debian-12`.
    return { value: text.replace(' ', '-') };
  },
});

/** The value is in GiB. */
export const rootDiskOption = defineOption({
  summary: 'Size of the root disk in GiB',
  example: 'disk:20',
  takes: 'words',
  read: sizeReader('GiB', 1, 16_384),
});

/** The value is in MiB. */
export const memoryOption = defineOption({
  summary: 'Memory in MiB, or with G for GiB',
  example: 'memory:2048',
  takes: 'words',
  read: sizeReader('MiB', 64, 4_194_304),
});

export const coresOption = defineOption({
  summary: 'Processor cores',
  example: 'cores:2',
  ...wholeNumberBetween('a number of cores', 1, 512),
});

/** The value is false for no replication, true for the configured target, or the name of a target. */
export const replicateOption = defineOption<boolean | string>({
  summary: 'Replicate it: name of a node, yes for the configured one, or no',
  example: 'replicate:ovh3',
  completes: 'node',
  read: (text) => {
    const word = text.toLowerCase();
    if (YES_WORDS.has(word)) return { value: true };
    if (NO_WORDS.has(word)) return { value: false };
    return labelReader('the name of a node')(text);
  },
});

/** The tags are in lower case, each once, and in the order given. */
export const tagsOption = defineOption<readonly string[]>({
  summary: 'More tags than the default ones, separated by commas',
  example: 'tags:web,team-a',
  takes: 'words',
  read: (text) => {
    const words = text
      .toLowerCase()
      .split(/[;,\s]+/)
      .filter((word) => word !== '');
    const wrong = words.find((word) => !/^[a-z0-9_][a-z0-9_+.-]{0,62}$/.test(word));
    if (wrong !== undefined)
      return { problem: `${quoteTyped(wrong)} cannot be a tag: letters, digits and _ + . - only` };
    if (words.length === 0) return { problem: 'there is no tag in it' };
    return { value: [...new Set(words)] };
  },
});

/** The value is the name of a script in the config. */
export const setupScriptOption = defineOption<string>({
  summary: 'Script of the config to run in it once it has started',
  example: 'setup:base',
  read: patternReader(/^[a-z0-9][a-z0-9_-]{0,39}$/i, 'the name of a script: letters, digits, - and _'),
});

export const mountOption = defineOption<string>({
  summary: 'Bind mount, by the name that root lists on the node',
  example: 'mount:photos',
  read: patternReader(/^[a-z][a-z0-9_-]{0,63}$/i, 'the name of one mount: root lists names for folders on the node'),
});

/** The value is a name under `house.vm` in the config, or its beginning. */
export const vmImageOption = defineOption<string>({
  summary: 'Cloud image or template, as the config names it',
  example: 'image:debian-13',
  completes: 'image',
  takes: 'words',
  read: (text) => {
    const [, vmid] = /^(?:vm[ :]|#)(\d+)$/i.exec(text) ?? [];
    if (vmid !== undefined) return { value: vmid };
    if (/vztmpl\/|\.tar\.\w+$|-standard_/i.test(text))
      return { problem: `${quoteTyped(text)} is a template for containers, and no VM can be made from it` };
    if (/\.iso$/i.test(text))
      return { problem: `${quoteTyped(text)} is an ISO: only cloud images and templates are used` };
    if (/^[a-z0-9][a-z0-9._-]{0,62}(?: \d[\d.]{0,9})?$/i.test(text)) return { value: text.replace(' ', '-') };
    return { problem: `${quoteTyped(text)} is not the name of an image: only those of the config can be used` };
  },
});
