/** What `bascule setup node --binds` adds to the config of a node. */

/**
 * A data set's name as ZFS and the node program take it. It can hold no quote, so it is safe between quotes in a
 * script.
 */
export const DATASET_NAME_PATTERN = /^(?=.{1,255}$)[A-Za-z][\w.: -]*(?:\/[\w.: -]+)*$/;

/** This script is run as `perl - FILE DATASET…`. It prints a line if it has changed the file. */
export const ADD_BINDS_SCRIPT = String.raw`# Adds data sets to "binds" of the node's config, and keeps all else that it says.
use strict;
use warnings;
use JSON::PP;
my ($path, @wanted) = @ARGV;
my @stat = lstat $path or die "$path: $!\n";
die "$path is not a file that only its owner, root, can write\n" if !-f _ || $stat[4] != $> || $stat[2] & 022;
open my $old, '<', $path or die "$path: $!\n";
my $json = JSON::PP->new->utf8->canonical->pretty;
my $config = $json->decode(do { local $/; <$old> });
my %has = map { $_ => 1 } @{ $config->{binds} //= [] };
my @added = grep { !$has{$_}++ } @wanted or exit;
push @{ $config->{binds} }, @added;
open my $new, '>', "$path.bascule-new" or die "$path: $!\n";
print {$new} $json->encode($config) and close $new or die "$path: $!\n";
chmod $stat[2] & 0777, "$path.bascule-new" and rename "$path.bascule-new", $path or die "$path: $!\n";
print "allowed in $path: ", join(', ', @added), "\n";
`;
