package Bascule::Files::Versions;

# file.versions, file.stat, file.show.

use strict;
use warnings;
use utf8;

use Digest::SHA ();
use Fcntl qw(O_NOFOLLOW O_NONBLOCK O_RDONLY S_ISREG);
use MIME::Base64 ();

use Bascule::Answers qw(fault flag true visible);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_flag a_vmid bytes_of);
use Bascule::Files::Disks qw(why_stopped);
use Bascule::Files::Entries qw(kind_of must_open_entry open_entry stat_facts);
use Bascule::Files::Mounts qw($O_PATH open_beneath);
use Bascule::Files::Paths qw(a_path a_path64 a_source a_volume is_dump version_name);
use Bascule::Files::Places qw(place_of require_snapshot);
use Bascule::Files::Sharers qw(shared_facts);
use Bascule::Files::Snapshots qw(snapshots_at);
use Bascule::Files::Trees qw(list_tree measure_tree names_in);
use Bascule::Files::Vzdump qw(await_extract);
use Bascule::Registry qw(%VERB);

our @EXPORT_OK = qw($HASH_FILE sha256_of shown_bytes);

our $HASH_FILE   = 4_194_304;
our $HASH_BUDGET = 67_108_864;

# Reopens an entry for reading through its handle, so it is the same file even if something was renamed.
sub content_handle {
    my ($seen) = @_;
    sysopen my $file, '/proc/self/fd/' . fileno($seen->{handle}), O_RDONLY | O_NONBLOCK or return;
    return $file;
}

# Files with the same identity have the same content, so it is hashed once. Hashing stops when the budget is used up.
sub cached_content_hash {
    my ($seen, $known, $budget) = @_;
    return if !S_ISREG($seen->{stat}[2]);
    my $identity = identity($seen->{stat});
    return $known->{$identity} if defined $known->{$identity};
    my $size = $seen->{stat}[7];
    return if $size > $HASH_FILE || $size > ${$budget};
    ${$budget} -= $size;
    return $known->{$identity} = sha256_of($seen);
}

# Returns nothing when the file cannot be read, or is too large.
sub sha256_of {
    my ($seen) = @_;
    my $file = content_handle($seen) or return;
    my $sum = Digest::SHA->new(256);
    my $left = $HASH_FILE + 1;
    while ($left > 0) {
        my $got = sysread $file, my $bytes, $left < 65_536 ? $left : 65_536;
        return if !defined $got;
        last if !$got;
        $left -= $got;
        $sum->add($bytes);
    }
    return if $left <= 0;
    return $sum->hexdigest;
}

# file.versions waits this many seconds for a backup, and then answers how far it is.
our $OPENING_WAIT = 3;

# Returns the versions to look into, newest first, and then what the answer says of the others.
sub versions_to_open {
    my ($place, $from) = @_;
    my $disk = $place->{disk};
    my @all = $disk || !defined $from ? reverse snapshots_at($place) : ();
    my @slow = $disk && !$disk->{is_folder} ? splice @all : ();
    my @unopened = map { +{ from => version_name($_), %{$_}{qw(class guid taken hidden)} } } @slow;
    my %facts = $disk ? (storageType => $disk->{storage}{type}, unopened => [grep { $_->{from} ne ($from // '') } @unopened]) : ();
    $facts{stopped} = true() if $place->{stopped};
    return (\@all, %facts) if !defined $from;
    return ([], %facts) if $from eq 'live';
    my $chosen = require_snapshot($place, $from);
    my $opening = is_dump($from) && await_extract($place, $from, $OPENING_WAIT);
    return $opening ? ([], %facts, opening => $opening) : ([$chosen], %facts);
}

sub file_versions {
    my ($args) = @_;
    my $place = place_of($args);
    my (%known, @versions, @troubles);
    my $budget = $HASH_BUDGET;
    my $absent = 0;
    my ($snapshots, %others) = versions_to_open($place, $args->{from});
    for my $snapshot ({ name => 'live', class => 'live' }, map { +{ %{$_}, name => version_name($_) } } @{$snapshots}) {
        my $is_out_of_reach = $place->{stopped} && $snapshot->{name} eq 'live';
        my $seen = $is_out_of_reach ? { trouble => why_stopped($place) } : open_entry($place, $snapshot->{name}, $place->{relative});
        if ($seen->{missing}) { $absent++; next }
        if (!$seen->{stat}) { push @troubles, { from => $snapshot->{name}, why => $seen->{trouble}, real => $seen->{real} }; next }
        # The current file may be written between its stat and its hash, so no snapshot reuses that hash.
        my $known = $snapshot->{name} eq 'live' ? {} : \%known;
        push @versions, {
            from => $snapshot->{name}, class => $snapshot->{class}, guid => $snapshot->{guid}, taken => $snapshot->{taken}, hidden => $snapshot->{hidden},
            %{ stat_facts($place, $seen->{stat}) }, sha256 => scalar cached_content_hash($seen, $known, \$budget),
            # A backup's files get new inodes each time they are unpacked.
            identity => is_dump($snapshot->{name}) ? sprintf('%016x', "$snapshot->{guid}") : identity($seen->{stat}),
        };
    }
    return { vmid => $args->{vmid}, path => visible($place->{path}, 4000), dataset => $place->{dataset}{dataset}, storage => $place->{storage}, volume => $place->{volume},
        versions => \@versions, absent => $absent, troubles => \@troubles, %others, shared_facts($place) };
}

# Two versions with one identity are the very same file, unchanged between the two snapshots. Snapshots keep inode numbers,
# and programs set the time of modification as they like: only the change time shows every write.
sub identity {
    my ($stat) = @_;
    return substr Digest::SHA::sha256_hex(join ':', @{$stat}[1, 2, 4, 5, 7, 9, 10]), 0, 16;
}

sub file_stat {
    my ($args) = @_;
    my $place = place_of($args);
    require_snapshot($place, $args->{from}) if $args->{from} ne 'live';
    my $seen = must_open_entry($place, $args->{from}, $place->{relative}, 'nothing was read');
    my %facts = %{ stat_facts($place, $seen->{stat}) };
    if ($facts{type} eq 'directory' && $args->{list}) {
        $facts{below} = list_tree($seen->{handle}, '', []);
    }
    elsif ($facts{type} eq 'directory') {
        my $weight = measure_tree($seen->{handle});
        @facts{qw(entries bytes complete)} = ($weight->{entries}, $weight->{bytes}, flag($weight->{complete}));
    }
    return { vmid => $args->{vmid}, path => visible($place->{path}, 4000), from => $args->{from}, %facts, shared_facts($place) };
}

sub file_show {
    my ($args) = @_;
    my $place = place_of($args);
    require_snapshot($place, $args->{from}) if $args->{from} ne 'live';
    my $seen = must_open_entry($place, $args->{from}, $place->{relative}, 'nothing was shown');
    my %facts = (vmid => $args->{vmid}, path => visible($place->{path}, 4000), from => $args->{from}, %{ stat_facts($place, $seen->{stat}) }, shared_facts($place));
    return { %facts, shown_file($seen) } if $facts{type} eq 'file';
    return { %facts, shown_folder($seen) } if $facts{type} eq 'directory';
    return \%facts if $facts{type} ne 'symlink';
    my ($above, $name) = $place->{relative} =~ m{\A(?:(.*)/)?([^/]+)\z}xs;
    my $parent = must_open_entry($place, $args->{from}, $above // '', 'nothing was shown');
    my $target = readlink '/proc/self/fd/' . fileno($parent->{handle}) . "/$name";
    return { %facts, target => defined $target ? visible($target, 4000) : undef };
}

# Returns the first 64 KiB if the file is text. The caller decides who may see it, and masks what looks like a secret.
sub shown_file {
    my ($seen) = @_;
    my $file = content_handle($seen) or fault('refused', 'nothing was shown', "it cannot be read: $!", 'check it inside the container');
    my $bytes = '';
    while (length $bytes < 65_536) {
        my $got = sysread $file, $bytes, 65_536 - length $bytes, length $bytes;
        fault('refused', 'nothing was shown', "it cannot be read: $!", 'check it inside the container') if !defined $got;
        last if !$got;
    }
    return shown_bytes($bytes, $seen->{stat}[7]);
}

sub shown_bytes {
    my ($bytes, $size) = @_;
    my $whole = length $bytes >= $size;
    my $text = $bytes;
    # A cut in the middle of a UTF-8 character is no sign of binary data.
    $text =~ s/[\xc2-\xf4][\x80-\xbf]{0,2}\z//x if !$whole;
    return (binary => true()) if $text =~ /\0/x || !utf8::decode($text);
    return (text => visible(bytes_of($text), 80_000), whole => flag($whole));
}

sub shown_folder {
    my ($seen) = @_;
    my $names = names_in($seen->{handle}) or fault('refused', 'nothing was shown', "it cannot be read: $!", 'check it inside the container');
    my @rows;
    for my $name (@{$names}[0 .. ($#{$names} > 999 ? 999 : $#{$names})]) {
        my $entry = open_beneath($seen->{handle}, $name, $O_PATH | O_NOFOLLOW) or next;
        my @stat = stat $entry;
        push @rows, { name => visible($name, 300), nameBase64 => MIME::Base64::encode_base64($name, ''), type => kind_of(\@stat), size => $stat[7] };
    }
    return (names => \@rows, whole => flag(@{$names} <= 1000));
}

my %LOOK = (vmid => [\&a_vmid, 1], path => [\&a_path, 0], pathBase64 => [\&a_path64, 0], volume => [\&a_volume, 0]);
$VERB{'file.versions'} = { args => { %LOOK, from => [\&a_source, 0] }, run => \&file_versions };
$VERB{'file.stat'} = { args => { %LOOK, from => [\&a_source, 1], list => [\&a_flag, 0] }, run => \&file_stat };
$VERB{'file.show'} = { args => { %LOOK, from => [\&a_source, 1] }, run => \&file_show };

1;
