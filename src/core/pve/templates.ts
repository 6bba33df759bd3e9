import { bareSpelling } from '../text/find-by-name.ts';
import { naturalOrder } from '../text/order.ts';

/** Decides which container template a name means. A storage lists only names, so nothing else is looked at. */

/** A distribution with nothing built on it: `debian-13-standard`, `centos-9-stream-default`, `archlinux-base`. */
const PLAIN = /^[a-z]+(?:-(?:\d[\d.]*|current|stream))*-(?:standard|default|base|openrc|systemd)(?:_|$)/i;
/** The file of an appliance begins with its distribution, but Proxmox lists it as `turnkey-nextcloud`. */
const APPLIANCE = /-(turnkey-(.+))/i;

/** Sorts plain distributions before all other templates, and each group by name, the highest version first. */
export const templateOrder = (a: string, b: string): number =>
  Number(PLAIN.test(b)) - Number(PLAIN.test(a)) || naturalOrder(b, a);

export const templateFileOf = (volid: string): string => volid.slice(volid.lastIndexOf('/') + 1);

/** Only whole words count in another spelling: `debian13` and `ubuntu2404` are found, but `debian1` is no version. */
function beginsWithWords(name: string, typed: string): boolean {
  const bare = bareSpelling(typed);
  const words = name.split(/[._-]/);
  const beginnings = words.map((_, last) => bareSpelling(words.slice(0, last + 1).join('-')));
  return beginnings.some((beginning) => beginning === bare || beginning.replaceAll('-', '') === bare);
}

const beginsAsTyped = (name: string, typed: string): boolean => name.toLowerCase().startsWith(typed.toLowerCase());

/** A template on a storage, or one that can be downloaded. */
type Template = { readonly name: string } & ({ readonly volid: string } | { readonly file: string });

const fileOf = (template: Template): string => ('file' in template ? template.file : templateFileOf(template.volid));

/** The ways in which a name can fit a template, the best first. */
const FITS = ['exact', 'distribution', 'beginning', 'other-spelling', 'package'] as const;
type Fit = (typeof FITS)[number];

function fitOf(template: Template, wanted: string): Fit | undefined {
  if ('volid' in template && template.volid === wanted) return 'exact';
  const file = fileOf(template);
  // What is not downloaded yet is on no storage, so only the file of a volume id counts.
  const typed = 'file' in template ? templateFileOf(wanted) : wanted;
  if ([file, template.name].some((name) => name.toLowerCase() === typed.toLowerCase())) return 'exact';
  if (PLAIN.test(template.name) && beginsWithWords(file, typed)) return 'distribution';
  const packageNames = APPLIANCE.exec(file)?.slice(1) ?? [];
  if (packageNames.some((name) => beginsWithWords(name, typed))) return 'package';
  if (packageNames.length > 0 && !/turnkey/i.test(typed)) return undefined;
  if (beginsAsTyped(file, typed)) return 'beginning';
  return beginsWithWords(file, typed) ? 'other-spelling' : undefined;
}

/** The templates that fit a name best, in the order given. */
export function bestTemplates<T extends Template>(wanted: string, templates: readonly T[]): readonly T[] {
  const byFit = Map.groupBy(templates, (template) => fitOf(template, wanted));
  return FITS.map((fit) => byFit.get(fit)).find((found) => found !== undefined) ?? [];
}

/** Whether nothing that could be downloaded would fit better. */
export function isSurelyMeant(template: Template, wanted: string): boolean {
  const fit = fitOf(template, wanted);
  return fit === 'exact' || fit === 'distribution';
}

/** Whether a plan may have chosen this template for the name, also where another fits better by now. */
export const mayBeMeant = (template: Template, wanted: string): boolean =>
  fitOf(template, wanted) !== undefined || beginsWithWords(fileOf(template), wanted);
