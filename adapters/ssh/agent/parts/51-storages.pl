
# ---- storages, and the disks that guests have on them, as Proxmox reads its files --------------------------------

our $STORAGES = '/etc/pve/storage.cfg';

# [type, id, {setting => value}] of each section. Only an empty line ends a section, a comment may stand anywhere, and
# of a setting that is given twice the first counts (PVE::SectionConfig).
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

# By id: the settings of each storage, with its `type`, and `here` when it is meant for this node.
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

# The storages of these types that this node uses, in the order of their ids.
sub enabled_storages {
    my (@types) = @_;
    my %wanted   = map { $_ => 1 } @types;
    my $storages = storages() // {};
    return grep { $wanted{ $_->{type} } && $_->{here} && ($_->{disable} // '0') eq '0' } @{$storages}{ sort keys %{$storages} };
}

# One line of a guest's config by its settings. The volume needs no name, and may stand anywhere.
sub disk_settings {
    my ($value) = @_;
    my %said = map { /\A([^=]+)=(.*)\z/xs ? ($1, $2) : (volume => $_) } grep { length } split /,/x, $value // '';
    $said{volume} //= $said{file} // '';
    return \%said;
}

# Proxmox's names of volumes on ZFS. It captures the guest that owns one.
our $VOLUME_NAME = qr/(?:subvol|basevol|vm|base)-([1-9][0-9]{2,8})-[A-Za-z0-9_.:-]{1,200}/x;

# {storage, volume, owner} of STORAGE:NAME; a linked clone names its base in between. Nothing for a file of a storage.
sub parsed_volume {
    my ($volid) = @_;
    my ($storage, $volume, $owner) = $volid =~ m{\A([A-Za-z][A-Za-z0-9_.-]*):(?:base(?:vol)?-[^/]+/)?($VOLUME_NAME)\z}x or return;
    return { storage => $storage, volume => $volume, owner => $owner };
}

sub unescaped_mount_field {
    my ($field) = @_;
    return $field =~ s/\\([0-3][0-7]{2})/chr oct $1/gerx;
}

# The mounts that a process sees, oldest first: {device, root, point, read_only, type, source}; / is written as ''.
# The folders themselves are not touched, since a share may hang.
sub mount_table {
    my ($pid) = @_;
    my @table;
    for my $line (split /\n/x, file_text("/proc/$pid/mountinfo") // '') {
        my @fields = $line =~ m{\A(?:[^ ]+[ ]){2}([^ ]+)[ ]([^ ]+)[ ]([^ ]+)[ ]([^ ]+).*?[ ]-[ ]([^ ]+)[ ]([^ ]*)[ ]([^ ]*)}x or next;
        my ($device, $root, $point, $own, $type, $source, $common) = map { unescaped_mount_field($_) } @fields;
        s{\A/\z}{}x for $root, $point;
        push @table, { device => $device, root => $root, point => $point, read_only => scalar("$own $common" =~ /(?:\A|[ ])ro\b/x), type => $type, source => $source };
    }
    return @table;
}

# By path: [type, source] of what is mounted on top.
sub node_mounts {
    return { map { ($_->{point} || q{/}) => [@{$_}{qw(type source)}] } mount_table('self') };
}
