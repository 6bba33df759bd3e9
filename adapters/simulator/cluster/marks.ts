/** A mark says what a guest has written to one of its disks, and when. Times are epoch seconds. */
export interface Mark {
  readonly vmid: number;
  /** The key that the disk had in the config, such as `rootfs` or `scsi1`. */
  readonly disk: string;
  /** The serial number of the volume that it was written to. Twins write different data at the same time. */
  readonly writtenTo: number;
  readonly from: number;
  readonly until: number;
}

export type Marks = readonly Mark[];

const haveOneSource = (a: Mark, b: Mark): boolean =>
  a.writtenTo === b.writtenTo && a.vmid === b.vmid && a.disk === b.disk;

/** A mark that goes on where another has ended only makes that longer, so the list stays short. */
export function withMark(marks: Marks, mark: Mark): Marks {
  const earlier = marks.findLast((one) => haveOneSource(one, mark) && one.until === mark.from);
  return earlier ? marks.map((one) => (one === earlier ? { ...one, until: mark.until } : one)) : [...marks, mark];
}

export function marksBetween(marks: Marks, from: number, until: number): Marks {
  return marks
    .map((mark) => ({ ...mark, from: Math.max(mark.from, from), until: Math.min(mark.until, until) }))
    .filter((mark) => mark.from < mark.until);
}

export const marksUntil = (marks: Marks, until: number): Marks => marksBetween(marks, -Infinity, until);

export function marksWithout(marks: Marks, others: Marks): Marks {
  const cutOut = (mark: Mark, other: Mark): Marks =>
    haveOneSource(mark, other)
      ? [...marksUntil([mark], other.from), ...marksBetween([mark], other.until, Infinity)]
      : [mark];
  return others.reduce((left, other) => left.flatMap((mark) => cutOut(mark, other)), marks);
}

export const marksInBoth = (marks: Marks, others: Marks): Marks => marksWithout(marks, marksWithout(marks, others));

/** Each moment of each source is in the result once. */
export const joinMarks = (lists: readonly Marks[]): Marks =>
  lists.flat().reduce<Marks>((all, mark) => marksWithout([mark], all).reduce(withMark, all), []);
