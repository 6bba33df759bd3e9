import { z } from 'zod';
import { quantitySetting } from './syntax/quantities.ts';

/** The settings of `house.vm`: what VMs are made from, and where they differ from the containers of `house.ct`. */

const sourceName = z.string().regex(/^[a-z0-9][a-z0-9._-]{0,39}$/, 'must be small letters, digits, dots and dashes');
const vmid = z.int().min(100);

const CHECKSUM_PROBLEM = 'must be the SHA-256 or SHA-512 of the file: 64 or 128 characters of 0-9 and a-f';

const imageUrl = z
  .url({ protocol: /^https?$/, error: 'must be an address that begins with https://' })
  .refine((url) => !/^[^/]*\/\/[^/]*@/.test(url), 'must not hold a password: people see the address on cards')
  .refine((url) => !/\.(xz|gz|bz2|zst|zip|tar|ova|iso)$/i.test(url), 'must be a disk image that is not packed');

const image = z.strictObject({
  url: imageUrl.describe(
    'Address from which the node downloads it. Use the address of a specific build, not of latest.',
  ),
  checksum: z
    .string(CHECKSUM_PROBLEM)
    .overwrite((text) =>
      text
        .trim()
        .toLowerCase()
        .replace(/^sha(256|512):/, ''),
    )
    .regex(/^([0-9a-f]{64}){1,2}$/, CHECKSUM_PROBLEM)
    .describe('SHA-256 or SHA-512 of the file, as its makers publish it.'),
  format: z
    .enum(['qcow2', 'raw', 'vmdk'])
    .optional()
    .describe('Format of the file. Default: raw or vmdk if the address ends so, and otherwise qcow2.'),
});

export const vmDefaultsSchema = z
  .strictObject({
    images: z.record(sourceName, image).default({}).describe('Cloud images, by the name that people type.'),
    templates: z
      .record(sourceName, vmid)
      .default({})
      .describe('VM templates with a cloud-init drive: the name that people type, and the number.'),
    image: z.string().optional().describe('Image or template to use when the request names none. Default: the first.'),
    keysWithoutEnd: z
      .boolean()
      .default(false)
      .describe('Allows adding the owner’s keys to a new VM even though they never expire, despite house.ssh.longest.'),
    importStorage: z
      .string()
      .default('local')
      .describe('Storage that keeps the images. It must allow the content type import.'),
    range: z
      .tuple([vmid, vmid])
      .refine(([first, last]) => first <= last, 'must begin with the smaller number')
      .optional()
      .describe('First and last number for new VMs. Default: house.ct.range, but setup: needs this one.'),
    storage: z.string().optional().describe('Storage of the disks. Default: house.ct.storage.'),
    disk: quantitySetting('GiB', z.int().min(1).max(100_000)).prefault(20).describe('Boot disk, GiB.'),
    cores: z.int().min(1).max(512).default(2).describe('CPU cores.'),
    memory: quantitySetting('MiB', z.int().min(64)).prefault(2048).describe('Memory, MiB.'),
    cpu: z
      .string()
      .regex(/^[\w.+-]+$/, 'must be one CPU type of Proxmox, such as x86-64-v3 or host')
      .default('x86-64-v2-AES')
      .describe('CPU type of VMs from an image.'),
    upgrade: z.boolean().default(true).describe('Whether cloud-init installs updates at the first boot.'),
  })
  .superRefine(({ images, templates, image: preferred }, context) => {
    const refuse = (key: string, message: string) => context.addIssue({ code: 'custom', path: [key], message });
    const names = [...Object.keys(images), ...Object.keys(templates)];
    if (names.length === 0) refuse('images', 'is missing: name at least one image, or one template under templates');
    const twice = names.find((name, index) => names.indexOf(name) !== index);
    if (twice !== undefined) refuse('templates', `${twice} is the name of an image too: rename one of them`);
    if (preferred !== undefined && !names.includes(preferred))
      refuse('image', `must be one of the names under images and templates: ${names.join(', ')}`);
  })
  .describe('New VMs. Network, tags, pool, protection and replication are those of ct. Without it, none are made.');
