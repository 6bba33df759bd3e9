import type { DiskSize } from '../../src/core/cluster/guest-settings.ts';
import { readSize } from '../../src/core/text/read-size.ts';
import { defineOption, quoteTyped, sizeReader, wholeNumberBetween } from './define.ts';

export const newCoresOption = defineOption({
  summary: 'Processor cores; of a VM with several sockets, for each of them',
  example: 'cores:4',
  ...wholeNumberBetween('a number of cores', 1, 512),
});

/** The value is in MiB. */
export const swapOption = defineOption({
  summary: 'Swap in MiB, or with G for GiB; 0 for none',
  example: 'swap:512',
  takes: 'words',
  read: sizeReader('MiB', 0, 1_048_576),
});

/** A number alone is GiB. */
export const diskSizeOption = defineOption<DiskSize>({
  summary: 'Disk: +10G for 10 GiB more, 30G for 30 GiB in all; smaller only on ZFS',
  example: 'disk:+10G',
  alsoNamed: 'size',
  takes: 'words',
  read: (text) => {
    const more = text.startsWith('+');
    const amount = text.replace(/^\+\s*/, '');
    const withUnit = /\d$/.test(amount) ? `${amount}G` : amount;
    const size = readSize(withUnit, 'MiB');
    if ('problem' in size) return { problem: `${quoteTyped(text)} ${size.problem.replace('in MiB', 'of a disk')}` };
    const fits = size.value > 0 && size.value <= 64 * 1024 ** 2;
    if (!fits) return { problem: `${quoteTyped(text)} is no size for a disk` };
    return { value: { mib: size.value, more } };
  },
});

export const volumeOption = defineOption<string>({
  summary: 'Which disk, if it has several: rootfs, mp0, scsi0, or its path, /srv/data',
  example: 'volume:rootfs',
  read: (text) => {
    if (!/^(\/\S{0,200}|[a-z]{2,8}\d{0,3})$/i.test(text))
      return { problem: `${quoteTyped(text)} is not the name of a disk` };
    const isPath = text.startsWith('/');
    return { value: isPath ? text : text.toLowerCase() };
  },
});
