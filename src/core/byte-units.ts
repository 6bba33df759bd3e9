/** Sizes are bytes, unless their name ends in another unit. */

export const MIB = 1024 ** 2;
export const GIB = 1024 ** 3;
