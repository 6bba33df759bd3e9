import type { OfferedTemplate, Storage, Template } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { Guard } from '../../../src/core/plan.ts';
import { size } from '../../../src/core/text/format.ts';
import { nearest } from '../../../src/core/text/nearest.ts';
import { attempt } from '../../parts/guests.ts';
import { holds } from '../../parts/token-rights.ts';
import type { CreateIntent } from './create-intent.ts';

/** What a new container is made of: a template of its node, or one that is downloaded first. */
export interface ChosenTemplate {
  readonly template: Template;
  readonly download?: OfferedTemplate;
  readonly guard: Guard;
}

interface Where {
  readonly node: string;
  readonly storages: readonly Storage[];
}

/** How large a template is, Proxmox tells nobody beforehand; most are a tenth of this. */
const ROOM = 1024 ** 3;

/** The newest whose name, file or volume id begins as wanted; the one planned before while it is still there. */
export async function chooseTemplate(
  wanted: string,
  where: Where,
  mayDownload: boolean,
  context: PlanContext<CreateIntent>,
  what: string,
): Promise<ChosenTemplate> {
  const { node } = where;
  const { previous, reader } = context;
  const templates = await reader.templates(node);
  const begins = (text = ''): boolean => text.toLowerCase().startsWith(wanted.toLowerCase());
  const fitting = templates.filter(
    ({ name, volid }) => begins(name) || volid === wanted || begins(volid.split('/').at(-1)),
  );
  const before = fitting.find(({ volid }) => volid === previous?.intent.template);
  const from = previous?.intent.downloadFrom;
  // Somebody else has downloaded it since people approved that: the plan is the same, and its step finds it done.
  if (before && from !== undefined)
    return downloaded(node, before.storage, { file: before.volid.split('/').at(-1)!, name: before.name, from });
  const template = before ?? fitting[0];
  if (template)
    return { template, guard: { code: `template:${node}/${template.volid}`, says: `${template.name} is on ${node}` } };
  const offered = mayDownload ? await attempt(() => reader.offeredTemplates(node)) : { value: [] };
  const all = 'value' in offered ? offered.value : [];
  const file = wanted.split('/').at(-1)!.toLowerCase();
  const download = all.find((one) => one.file.toLowerCase().startsWith(file));
  if (!download) return nowhere(wanted, node, templates, all, what);
  return downloaded(node, await storageFor(download, where, context, what), download);
}

const downloaded = (node: string, storage: string, download: OfferedTemplate): ChosenTemplate => ({
  template: { volid: `${storage}:vztmpl/${download.file}`, storage, name: download.name },
  download,
  guard: { code: `template-offered:${node}/${download.file}`, says: `${node} can download ${download.name}` },
});

/** A shared storage serves every node; else the one with most room. */
async function storageFor(
  { file, name }: OfferedTemplate,
  { node, storages }: Where,
  context: PlanContext,
  what: string,
): Promise<string> {
  const holders = storages
    .filter(({ active, content }) => active && content.includes('vztmpl'))
    .toSorted((a, b) => Number(b.shared) - Number(a.shared) || (b.free ?? 0) - (a.free ?? 0));
  const missing = `${node} has no template ${name}`;
  const [first] = holders;
  if (!first) {
    const next = 'allow CT templates on one of its storages: Datacenter → Storage';
    return fail('not-found', { what, why: `${missing}, and no storage that takes one`, next });
  }
  const able = [];
  for (const holder of holders)
    if (await holds(context, 'Datastore.AllocateTemplate', `/storage/${holder.id}`)) able.push(holder);
  const byHand = `on ${node}: pveam download ${first.id} ${file}`;
  if (able.length === 0) {
    const why = `${missing}, and the bot's token may not download it: it lacks Datastore.AllocateTemplate`;
    return fail('no-privilege', { what, why, next: `${byHand}; or an admin gives it what bascule setup pve prints` });
  }
  const roomy = able.find(({ free }) => free === undefined || free >= ROOM);
  if (roomy) return roomy.id;
  const why = `${missing}, and only ${size(able[0]!.free ?? 0)} are free on ${able[0]!.id} for the download`;
  return fail('conflict', { what, why, next: `see what fills it: {root}storage space` });
}

function nowhere(
  wanted: string,
  node: string,
  templates: readonly Template[],
  offered: readonly OfferedTemplate[],
  what: string,
): never {
  const known = [...new Set([...templates, ...offered].map(({ name }) => name))];
  const near = nearest(
    wanted,
    known.map((name) => name.slice(0, wanted.length)),
  );
  const meant = known.filter((name) => near !== undefined && name.startsWith(near));
  const names = (meant.length > 0 ? meant : templates.map(({ name }) => name)).slice(0, 5);
  const choose = `choose one of ${names.map((name) => `template:${name}`).join(', ')}`;
  return fail('not-found', {
    what,
    why: `${node} has no template that begins with ${wanted}${offered.length > 0 ? ', and Proxmox offers none' : ''}`,
    next:
      names.length === 0
        ? `download one to ${node} first: pveam update, then pveam download local ${wanted}…`
        : offered.length > 0
          ? choose
          : `${choose}, or download it there`,
  });
}
