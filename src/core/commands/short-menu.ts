import type { MenuEntry } from '../chat/chat.ts';

/**
 * With `discord.shortMenu`, the menu has each command once. It leaves out old names, and `ct start` and `vm start`
 * beside `start`. It keeps `node reboot`, since nobody looks for a node under the option `vmid`.
 */

/** For each name that the short menu leaves out, this has the name that does the same there. */
export function namesOutsideShortMenu(menu: readonly MenuEntry[]): ReadonlyMap<string, string> {
  const replacements = new Map<string, string>();
  for (const { name, otherName, shortFor = [] } of menu) {
    if (otherName !== undefined) replacements.set(otherName, name);
    for (const longName of shortFor) if (!longName.startsWith('node ')) replacements.set(longName, name);
  }
  return replacements;
}

/** Returns the function that writes the commands in a text as the short menu has them: `/ct start 103` is `/start 103`. */
export function shortMenuSpelling(menu: readonly MenuEntry[]): (text: string) => string {
  const replacements = namesOutsideShortMenu(menu);
  return (text) =>
    text.replace(/(?<![\w/.:-])\/([\w-]+ [\w-]+)/g, (command, name: string) => {
      const replacement = replacements.get(name);
      return replacement === undefined ? command : `/${replacement}`;
    });
}
