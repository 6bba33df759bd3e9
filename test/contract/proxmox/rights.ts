import { isDeepStrictEqual } from 'node:util';
import { simulatorRoutes } from '../../../adapters/simulator/index.ts';

/** Compares two of Proxmox's descriptions of its API, in all that decides who may make the bot's calls. */

interface Schema {
  readonly properties?: Readonly<Record<string, { readonly description?: string }>>;
  readonly allOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
}

interface Method {
  readonly allowtoken?: number;
  /** Such a call holds one of the three workers of pvedaemon. */
  readonly protected?: number;
  readonly permissions?: unknown;
  readonly parameters?: Schema;
}

interface Entry {
  readonly path: string;
  readonly info?: Readonly<Record<string, Method>>;
  readonly children?: readonly Entry[];
}

/** The simulator serves the bot's calls, and a few that only tests make. */
export const CALLS = [...new Set(simulatorRoutes().map(({ method, path }) => `${method} ${path}`))];

const withoutNames = (call: string) => call.replaceAll(/\{[^}]*\}/g, '{}');

/** Takes a node's `apidoc.js`, where the viewer's code follows the list, or that list alone as JSON. */
function readMethods(text: string): ReadonlyMap<string, Method> {
  const list = text.trimStart().startsWith('[') ? text : /\[.*?^\]/ms.exec(text)?.[0];
  if (list === undefined) throw new Error('This is neither apidoc.js nor its list as JSON.');
  const methodsOf = ({ path, info = {}, children = [] }: Entry): (readonly [string, Method])[] => [
    ...Object.entries(info).map(([name, method]) => [withoutNames(`${name} ${path}`), method] as const),
    ...children.flatMap(methodsOf),
  ];
  return new Map((JSON.parse(list) as Entry[]).flatMap(methodsOf));
}

const NAMES_A_RIGHT = /\b(VM|Sys|Datastore|SDN|Pool|Mapping|Permissions)\.[A-Z]|root@pam|[Oo]nly root/;

const parametersOf = ({ properties = {}, allOf = [], oneOf = [] }: Schema): [string, { description?: string }][] => [
  ...Object.entries(properties),
  ...[...allOf, ...oneOf].flatMap(parametersOf),
];

/** Many rights are stated only in prose, for the call or for one parameter. */
function rightsOf({
  allowtoken,
  protected: holdsWorker = 0,
  permissions,
  parameters,
}: Method): Record<string, unknown> {
  const ofParameters = parametersOf(parameters ?? {})
    .filter(([, { description = '' }]) => NAMES_A_RIGHT.test(description))
    .map(([name, { description }]) => [`parameter ${name}`, description]);
  return { allowtoken, protected: holdsWorker, permissions, ...Object.fromEntries(ofParameters) };
}

export function compareRights(oldText: string, newText: string, calls: readonly string[] = CALLS): string[] {
  const [before, after] = [readMethods(oldText), readMethods(newText)];
  return calls.flatMap((call) => {
    const [old, current] = [before.get(withoutNames(call)), after.get(withoutNames(call))];
    if (!current) return `${call}: not in the new description`;
    const [was, is] = [old ? rightsOf(old) : {}, rightsOf(current)];
    return Object.keys({ ...was, ...is })
      .filter((key) => !isDeepStrictEqual(was[key], is[key]))
      .map((key) => `${call}: ${key}\n  - ${JSON.stringify(was[key] ?? null)}\n  + ${JSON.stringify(is[key] ?? null)}`);
  });
}
