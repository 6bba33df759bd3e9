/** Status lines and the lines of logs arrive with one character for each byte. Text that is not such UTF-8 stays. */
export function rereadAsUtf8(sent: string): string {
  const text = Buffer.from(sent, 'latin1').toString('utf8');
  return Buffer.from(text).toString('latin1') === sent ? text : sent;
}
