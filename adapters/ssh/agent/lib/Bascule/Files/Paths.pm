package Bascule::Files::Paths;

# The paths and versions that a request names, and the mount point that holds a path.

use strict;
use warnings;
use utf8;

use MIME::Base64 ();

use Bascule::Answers qw(bad_input fault visible);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_text is_number);
use Bascule::Storage::Config qw($VOLUME_NAME disk_settings parsed_volume);
use Bascule::Storage::Snapshots qw($SNAPSHOT_NAME);

our @EXPORT_OK = qw(
    $DUMP_ID a_path a_path64 a_source a_version a_volume checked_path is_dump is_within mount_of mount_points
    must_be_volume path_of plain_path shown_path snapshot_folder snapshot_name version_name
);

# Returns a path inside a container as bytes. Names that are not UTF-8 come in pathBase64 instead.
sub a_path {
    my ($name, $value) = @_;
    my $path = a_text($name, $value, qr/\A(.{1,4096})\z/xs, 'a path');
    utf8::encode($path);
    return checked_path($name, $path);
}

sub a_path64 {
    my ($name, $value) = @_;
    my $text = a_text($name, $value, qr{\A((?:[A-Za-z0-9+/]{4})+(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?|[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)\z}x, 'base64');
    return checked_path($name, MIME::Base64::decode_base64($text));
}

sub checked_path {
    my ($name, $path) = @_;
    bad_input("$name is not absolute") if $path !~ m{\A/}x;
    bad_input("$name has a NUL or a line break") if $path =~ /[\0\n\r]/x;
    bad_input("$name is longer than 4000 bytes") if length $path > 4000;
    bad_input("$name has an empty part, or . or ..") if $path ne '/' && "$path/" =~ m{//|/[.][.]?/}x;
    bad_input("$name goes into .zfs: name the snapshot in from") if "$path/" =~ m{\A(?:/[^/]+)*/[.]zfs/}x;
    bad_input("$name has a part longer than 255 bytes") if grep { length > 255 } split m{/}x, $path;
    return $path;
}

# `live` means the current files, so a snapshot that is itself called live is written @live.
sub a_version {
    my ($name, $value) = @_;
    return a_text($name, $value, qr/\A(?![.][.]?\z)($SNAPSHOT_NAME|\@live)\z/x, 'live or the name of a snapshot');
}

sub version_name {
    my ($snapshot) = @_;
    return $snapshot->{name} eq 'live' ? '@live' : $snapshot->{name};
}

sub snapshot_name {
    my ($from) = @_;
    return $from eq '@live' ? 'live' : $from;
}

# Returns the folder of a snapshot, relative to the root of its data set.
sub snapshot_folder {
    my ($from) = @_;
    return '.zfs/snapshot/' . snapshot_name($from);
}

# Returns {storage, volume, owner}; the storage is undefined when only the name is given.
sub a_volume {
    my ($name, $value) = @_;
    my $text = a_text($name, $value, qr/\A((?:[A-Za-z][A-Za-z0-9_.-]{0,99}:)?(?=subvol|basevol)$VOLUME_NAME)\z/x, 'a volume (local-zfs:subvol-103-disk-0)');
    return parsed_volume($text) // { volume => $text, owner => ($text =~ $VOLUME_NAME)[0] };
}

sub path_of {
    my ($args) = @_;
    bad_input('give either path or pathBase64') if (defined $args->{path}) + (defined $args->{pathBase64}) != 1;
    return $args->{path} // $args->{pathBase64};
}

# Maps each mount point of a config to its key: /srv/data => mp0.
sub mount_points {
    my ($config) = @_;
    my %at = ('/' => 'rootfs');
    for my $key (sort { substr($a, 2) <=> substr($b, 2) } grep { /\Amp[0-9]{1,3}\z/x } keys %{ $config->{now} }) {
        # Proxmox also takes srv/data and /srv//data/.
        my $point = join q{}, map { "/$_" } (disk_settings($config->{now}{$key})->{mp} // '') =~ m{([^/\0]+)}gx;
        next if $point eq '';
        # It mounts them in the order of their numbers, so a later one covers what is below it.
        delete @at{ grep { index($_, "$point/") == 0 } keys %at };
        $at{$point} = $key;
    }
    return %at;
}

# Finds the longest mount point of the config that contains a path: {key, settings, point, relative}.
sub mount_of {
    my ($config, $path) = @_;
    my %at = mount_points($config);
    my ($longest) = grep { $_ eq '/' || index("$path/", "$_/") == 0 } sort { length $b <=> length $a } keys %at;
    my $point = $longest eq '/' ? '' : $longest;
    my $relative = length $path > length $point ? substr $path, 1 + length $point : '';
    return { key => $at{$longest}, settings => disk_settings($config->{now}{ $at{$longest} }), point => $point, relative => $relative };
}

sub is_within {
    my ($path, $folder) = @_;
    return index("$path/", "$folder/") == 0;
}

# Removes doubled and trailing slashes and resolves . and .., so that / becomes ''.
sub plain_path {
    my ($written) = @_;
    my @parts;
    for my $part (grep { $_ ne q{.} } $written =~ m{([^/\0]+)}gx) {
        if   ($part eq q{..}) { pop @parts }
        else                  { push @parts, $part }
    }
    return join q{}, map { "/$_" } @parts;
}

my $DUMP_TIME = qr/([0-9]{4})_([0-9]{2})_([0-9]{2})-([0-9]{2})_([0-9]{2})_([0-9]{2})/x;
my $DUMP_FILE = qr/vzdump-lxc-([1-9][0-9]{2,8})-(?:$DUMP_TIME)[.](?:tgz|tar(?:[.](?:gz|lzo|zst|bz2))?)/x;
our $DUMP_ID   = qr{([A-Za-z][A-Za-z0-9_.-]{0,99}):backup/($DUMP_FILE)}x;

sub is_dump {
    my ($from) = @_;
    return index($from, ':backup/') > 0;
}

sub a_source {
    my ($name, $value) = @_;
    return a_version($name, $value) if !defined $value || is_number($value) || !is_dump($value);
    return a_text($name, $value, qr/\A($DUMP_ID)\z/x, 'a backup file of a container, named as vzdump names it');
}

sub shown_path {
    my ($place, $relative) = @_;
    return visible("$place->{point}/$relative", 4200);
}

sub must_be_volume {
    my ($place, $what) = @_;
    return if !$place->{bind};
    return fault('refused', $what, visible($place->{path}, 300) . ' is in a bind mount, which no replica or backup holds', 'restore it from a snapshot of its data set');
}

1;
