import { readTextFile, type TextFile } from './text-file.ts';

/** The node program takes this many characters (Bascule::Proxy::Sites). */
const MAX_TEMPLATE_SIZE = 16_000;

const PLACEHOLDERS = ['domain', 'address', 'port', 'certificate', 'key', 'challenge'];

/** What follows this line needs the certificate, and is left out until there is one (Bascule::Proxy::SiteText). */
const HTTPS_MARKER = /^#[ \t]*https[ \t]*\n/im;

/** Reads the template of a web site's file for nginx. Throws an Error whose message is meant for people. */
export function readSiteTemplate(path: string): TextFile & { readonly https: boolean } {
  const file = readTextFile(path, 'template', MAX_TEMPLATE_SIZE);
  const problem = findTemplateProblem(file.text);
  if (problem !== undefined) throw new Error(`${path} ${problem}`);
  return { ...file, https: usesCertificate(file.text) };
}

function findTemplateProblem(text: string): string | undefined {
  if (/[\x00-\x08\x0b-\x1f\x7f]/.test(text)) return 'has control characters';
  const used = [...text.matchAll(/(?<!\$)\{([A-Za-z_]+)\}/g)].map(([, name = '']) => name);
  const unknown = used.find((name) => !PLACEHOLDERS.includes(name));
  if (unknown !== undefined)
    return `has an unknown placeholder {${unknown}}: there are ${PLACEHOLDERS.map((name) => `{${name}}`).join(', ')}`;
  const missing = ['domain', 'address', 'port'].find((name) => !used.includes(name));
  if (missing !== undefined) return `does not use {${missing}}`;
  if (!usesCertificate(text)) return undefined;
  const [httpPart = '', httpsPart] = text.split(HTTPS_MARKER);
  if (httpsPart === undefined) return 'uses {certificate}, but has no line "# https" before the part that needs it';
  if (usesCertificate(httpPart)) return 'uses {certificate} or {key} before the line "# https"';
  if (!httpPart.includes('{challenge}'))
    return 'needs {challenge} in its server for port 80, or it gets no certificate';
  return undefined;
}

/** Sites get a certificate only if their template uses one. */
const usesCertificate = (text: string): boolean => /(?<!\$)\{(certificate|key)\}/.test(text);
