package Bascule::Files::Trees;

# Walking through a folder: its size, its names and its last change.

use strict;
use warnings;
use utf8;

use Digest::SHA ();
use Errno ();
use Fcntl qw(O_DIRECTORY O_NOFOLLOW S_ISDIR S_ISREG);
use Time::HiRes ();

use Bascule::Answers qw(visible);
use Bascule::Exporter qw(import);
use Bascule::Files::Mounts qw($O_PATH open_beneath);

our @EXPORT_OK = qw($LISTED change_time list_tree measure_tree names_in tree_state);

our $WEIGH_ENTRIES = 500_000;
our $WEIGH_WAIT    = 20;

# Counts the entries and bytes below a folder, without following links. It gives up at the limits, and at what cannot be
# read. $visit gets the name and stat of each entry, always in the same order.
sub measure_tree {
    my ($handle, $visit, $count) = @_;
    $count ||= { entries => 0, bytes => 0, space => 0, complete => 1, end => Time::HiRes::time() + $WEIGH_WAIT, depth => 0 };
    if ($count->{depth} > 200) { $count->{complete} = 0; return $count }
    my $names = names_in($handle);
    if (!$names) { $count->{complete} = 0; return $count }
    local $count->{depth} = $count->{depth} + 1;
    # Each path is one name below an open folder, so no link is followed and each entry costs one system call.
    my $folder = '/proc/self/fd/' . fileno $handle;
    for my $name (@{$names}) {
        if (++$count->{entries} > $WEIGH_ENTRIES || Time::HiRes::time() > $count->{end}) { $count->{complete} = 0; return $count }
        my @stat = Time::HiRes::lstat("$folder/$name");
        next if !@stat && $!{ENOENT};
        if (!@stat) { $count->{complete} = 0; return $count }
        $visit->($name, \@stat) if $visit;
        $count->{bytes} += $stat[7] if S_ISREG($stat[2]);
        $count->{space} += $stat[12] * 512;
        next if !S_ISDIR($stat[2]);
        my $entry = open_beneath($handle, $name, $O_PATH | O_NOFOLLOW | O_DIRECTORY);
        next if !$entry && ($!{ENOENT} || $!{ENOTDIR});
        if (!$entry) { $count->{complete} = 0; return $count }
        measure_tree($entry, $visit, $count);
        return $count if !$count->{complete};
    }
    return $count;
}

# Lists the names in an open folder. They can be untainted, since a directory entry holds neither slash nor NUL.
sub names_in {
    my ($handle) = @_;
    opendir my $folder, '/proc/self/fd/' . fileno $handle or return;
    my @names = map { m{\A([^/\0]+)\z}x ? $1 : () } grep { $_ ne q{.} && $_ ne q{..} } readdir $folder;
    closedir $folder or return;
    return [sort @names];
}

our $LISTED = 20_000;

# Lists every name below a folder, with the target of each link. Returns nothing when they are too many, or some cannot be
# read.
sub list_tree {
    my ($handle, $above, $rows) = @_;
    my $names = names_in($handle) or return;
    return if ($above =~ tr{/}{}) > 50;
    for my $name (@{$names}) {
        return if @{$rows} >= $LISTED;
        my $target = readlink '/proc/self/fd/' . fileno($handle) . "/$name";
        push @{$rows}, { path => visible("$above$name", 14_000), defined $target ? (target => visible($target, 4000)) : () };
        my $entry = open_beneath($handle, $name, $O_PATH | O_NOFOLLOW | O_DIRECTORY);
        return if $entry ? !list_tree($entry, "$above$name/", $rows) : !$!{ENOTDIR};
    }
    return $rows;
}

sub change_time {
    my ($stat) = @_;
    return sprintf '%.3f', $stat->[10];
}

# Returns the latest change time below a folder, and a digest of all its entries. Each write, chmod and chown sets the
# change time of a file, each new, removed or renamed entry that of its folder, and no program can set it back.
sub tree_state {
    my ($seen) = @_;
    my ($sum, $latest) = (Digest::SHA->new(256), 0);
    my $weight = measure_tree($seen->{handle}, sub {
        my ($name, $stat) = @_;
        my $changed = change_time($stat);
        $latest = $changed if $changed > $latest;
        $sum->add("$name/$stat->[1]/$changed/");
    });
    return { complete => $weight->{complete}, latest => $latest, digest => $sum->hexdigest };
}

1;
