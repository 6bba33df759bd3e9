/** These ordinary names of nodes and numbers of guests also occur in the bot's own sentences. */
const NAMES: Readonly<Record<string, string>> = {
  ovh1: 'pve',
  ovh2: 'proxmox',
  ovh3: 'backup',
  ovh4: 'proxmox2',
  103: '404',
  110: '502',
};

/** Renames the nodes and two guests in a test world, or in anything else that is JSON. */
export const withConfusingNames = <T>(value: T): T =>
  JSON.parse(
    JSON.stringify(value).replace(/ovh[1-4]|(?:\b|(?<=%3A|\\n))(?:103|110)\b/gi, (name) => NAMES[name.toLowerCase()]!),
  );
