package Bascule::Storage::Config;

# Storages, and the disks that guests have on them, as Proxmox reads its files.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(fault);
use Bascule::Exporter qw(import);
use Bascule::Node::Files qw(file_text);
use Bascule::Settings qw($NODE);

our @EXPORT_OK = qw(
    $STORAGES $VOLUME_NAME config_sections disk_settings enabled_storages is_shared known_storages mount_table
    node_mounts parsed_volume storages unescaped_mount_field
);

our $STORAGES = '/etc/pve/storage.cfg';

# Returns [type, id, {setting => value}] for each section. Only an empty line ends a section, a comment may stand anywhere,
# and if a setting is given twice the first counts (PVE::SectionConfig).
sub config_sections {
    my ($text) = @_;
    my (@sections, $said);
    for my $line (grep { !/\A\s*\#/x } split /\n/x, $text) {
        if    ($line eq '') { undef $said }
        elsif ($said)       { $said->{$1} //= $2 // '' if $line =~ /\A\s+(\S+)(?:\s+(.*\S))?\s*\z/x }
        elsif ($line =~ /\A(\S+):\s*(\S+)\s*\z/x) { push @sections, [lc $1, $2, $said = {}] }
    }
    return @sections;
}

# Returns the settings of each storage by id, with its `type`, and `here` when it is meant for this node.
sub storages {
    my $text = file_text($STORAGES) // return;
    my %storages;
    for my $section (config_sections($text)) {
        my ($type, $id, $said) = @{$section};
        my $here = !defined $said->{nodes} || grep { $_ eq $NODE } split /[,;\s]+/x, $said->{nodes};
        $storages{$id} = { %{$said}, id => $id, type => $type, here => $here };
    }
    return \%storages;
}

sub known_storages {
    return storages() // fault('unavailable', 'nothing was read', "$STORAGES is missing, so it is unknown where volumes lie", 'is pve-cluster running on this node?');
}

# Proxmox takes some types for shared whatever their settings say.
sub is_shared {
    my ($storage) = @_;
    return 0 if !$storage;
    return 1 if $storage->{type} =~ /\A(?:nfs|cifs|glusterfs|rbd|cephfs|iscsi|iscsidirect|zfs|drbd)\z/x;
    return ($storage->{shared} // '0') ne '0';
}

# Returns the storages of these types that this node uses, sorted by id.
sub enabled_storages {
    my (@types) = @_;
    my %wanted   = map { $_ => 1 } @types;
    my $storages = storages() // {};
    return grep { $wanted{ $_->{type} } && $_->{here} && ($_->{disable} // '0') eq '0' } @{$storages}{ sort keys %{$storages} };
}

# Splits a disk line of a guest's config into its settings. The volume needs no key, and may stand anywhere in the line.
sub disk_settings {
    my ($value) = @_;
    my %said = map { /\A([^=]+)=(.*)\z/xs ? ($1, $2) : (volume => $_) } grep { length } split /,/x, $value // '';
    $said{volume} //= $said{file} // '';
    return \%said;
}

# This matches Proxmox's names of ZFS volumes, and captures the number of the guest that owns one.
our $VOLUME_NAME = qr/(?:subvol|basevol|vm|base)-([1-9][0-9]{2,8})-[A-Za-z0-9_.:-]{1,200}/x;

# Parses STORAGE:NAME into {storage, volume, owner}. A linked clone names its base in between. A file on a storage gives
# nothing.
sub parsed_volume {
    my ($volid) = @_;
    my ($storage, $volume, $owner) = $volid =~ m{\A([A-Za-z][A-Za-z0-9_.-]*):(?:base(?:vol)?-[^/]+/)?($VOLUME_NAME)\z}x or return;
    return { storage => $storage, volume => $volume, owner => $owner };
}

sub unescaped_mount_field {
    my ($field) = @_;
    return $field =~ s/\\([0-3][0-7]{2})/chr oct $1/gerx;
}

# Lists the mounts that a process sees, oldest first: {device, root, point, read_only, type, source}; / is written as ''.
# An ext4 that has stopped writing after an error still says rw, and adds emergency_ro.
# The folders themselves are not touched, since a share may hang.
sub mount_table {
    my ($pid) = @_;
    my @table;
    for my $line (split /\n/x, file_text("/proc/$pid/mountinfo") // '') {
        my @fields = $line =~ m{\A(?:[^ ]+[ ]){2}([^ ]+)[ ]([^ ]+)[ ]([^ ]+)[ ]([^ ]+).*?[ ]-[ ]([^ ]+)[ ]([^ ]*)[ ]([^ ]*)}x or next;
        my ($device, $root, $point, $own, $type, $source, $common) = map { unescaped_mount_field($_) } @fields;
        s{\A/\z}{}x for $root, $point;
        push @table, { device => $device, root => $root, point => $point, read_only => scalar("$own $common" =~ /(?:\A|[ ]|,emergency_)ro\b/x), type => $type, source => $source,
            read_only_everywhere => scalar($common =~ /\Aro\b/x) };
    }
    return @table;
}

# Returns [type, source] of the topmost mount at each path.
sub node_mounts {
    return { map { ($_->{point} || q{/}) => [@{$_}{qw(type source)}] } mount_table('self') };
}

1;
