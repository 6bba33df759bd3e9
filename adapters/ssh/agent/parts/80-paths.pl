
# ---- where a path of a container lies -------------------------------------------------------------------------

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

# A place says where a path of a container lies: {vmid, config, path, point (the mount point inside, '' for /), relative,
# settings, storage, volume, dataset, root (on the node)}. With `volume` the path is relative to that volume's root, which
# is how replicas of guests on other nodes are read.
sub place_of {
    my ($args) = @_;
    my ($vmid, $path, $named) = ($args->{vmid}, path_of($args), $args->{volume});
    my $what = 'nothing was done';
    bad_input("volume does not belong to guest $vmid") if $named && $named->{owner} != $vmid;
    my $config = $named ? local_config($vmid) : guest_config($vmid);
    my $mount  = $named ? { key => $named->{volume}, point => '', relative => substr $path, 1 } : mount_of($config, $path);
    must_not_be_raw($vmid, $config, $path) if !$named;
    return bind_place($vmid, $config, $path, $mount) if !$named && $mount->{settings}{volume} =~ m{\A/(?!dev/)}x;
    my $disk   = $named ? undef : parsed_disk($mount->{settings}{volume}, known_storages());
    my $wanted = $named // $disk // parsed_volume($mount->{settings}{volume});
    my $where  = visible($path, 300) . " is on $mount->{key} of CT $vmid";
    fault('refused', $what, "$where, which belongs to guest $wanted->{owner}", 'only files on its own volumes have versions here') if $wanted && $wanted->{owner} != $vmid;
    return disk_place($vmid, $config, $path, $mount, $disk) if $disk;
    my $dataset = $wanted && $wanted->{volume} =~ /\A(?:subvol|basevol)-/x && require_volume($what, $vmid, $wanted);
    fault('unavailable', $what, "$where, which is not a volume of a storage that Bascule can read", 'check pct config and pvesm status') if !$dataset;
    my $root = mounted_root($what, $dataset);
    must_be_where_proxmox_looks($what, $dataset, $root) if $config;
    return { vmid => $vmid, config => $config, path => $path, %{$mount}{qw(point relative settings)}, %{$dataset}{qw(storage volume)}, dataset => $dataset, root => $root };
}

# Tells whether a restore's record is about this place. The `volume` of a bind mount is its source. Before 1.5.0 a record
# had only the volume's name, and meant the first data set of that name that zfs listed.
sub is_place_of_record {
    my ($place, $record) = @_;
    return $record->{dataset} eq $place->{dataset}{dataset} && $record->{volume} eq $place->{volume} if defined $record->{dataset};
    return $place->{dataset}{first_of_its_name} && $record->{volume} eq $place->{volume};
}

sub require_snapshot {
    my ($place, $from, $guid) = @_;
    my ($snapshot) = is_dump($from) ? require_dump($place, $from) : grep { version_name($_) eq $from } snapshots_at($place);
    fault('not-found', 'nothing was done', "$place->{dataset}{dataset} has no snapshot $from", 'file.versions lists them') if !$snapshot;
    fault('changed', 'nothing was done', (is_dump($from) ? 'the backup' : 'the snapshot') . " $from is another one now (guid $snapshot->{guid})", 'list the versions again') if defined $guid && $snapshot->{guid} ne $guid;
    return $snapshot;
}

# ---- opening without ever following a link --------------------------------------------------------------------

# openat2(2) has the same number on every architecture that Proxmox runs on. The kernel itself refuses symbolic links and
# anything above the root, so a container cannot redirect a read, not even by a race.
our $SYS_OPENAT2 = 437;
our %RESOLVE     = (NO_MAGICLINKS => 2, NO_SYMLINKS => 4, BENEATH => 8, IN_ROOT => 16);
our $O_PATH      = 0x20_0000;
our $O_CLOEXEC   = 0x8_0000;

# Returns a handle, or undef with $! set.
sub open_beneath {
    my ($folder, $relative, $flags, $resolve) = @_;
    $relative = q{.} if $relative eq '';
    my $how = pack 'QQQ', $flags | $O_CLOEXEC, 0, $resolve // ($RESOLVE{NO_MAGICLINKS} | $RESOLVE{NO_SYMLINKS} | $RESOLVE{BENEATH});
    return handle_of(syscall $SYS_OPENAT2, fileno $folder, $relative, $how, length $how);
}

# Opens one version of a path. Returns {handle, stat}, {missing => 1} or {trouble, real}.
sub open_entry {
    my ($place, $from, $relative) = @_;
    my $root = open_root($place, $from);
    return { missing => 1 } if !$root && is_dump($from) && ($!{ENOENT} || $!{ENOTDIR});
    if (!$root && length $place->{below}) {
        return { missing => 1 } if $!{ENOENT} || $!{ENOTDIR};
        return { trouble => 'the source of its bind mount goes through a symbolic link' } if $!{ELOOP};
    }
    return { trouble => ($from eq 'live' ? 'the volume' : 'the snapshot') . " cannot be opened: $!" } if !$root;
    my $handle = open_beneath($root, $relative, $O_PATH | O_NOFOLLOW);
    if (!$handle) {
        return { missing => 1 } if $!{ENOENT} || $!{ENOTDIR};
        return { trouble => 'it goes through a symbolic link', real => scalar real_path($place, $root, $relative) } if $!{ELOOP} || $!{EXDEV};
        return { trouble => "it cannot be opened: $!" };
    }
    my @stat = Time::HiRes::stat('/proc/self/fd/' . fileno $handle);
    return @stat ? { handle => $handle, stat => \@stat } : { trouble => "it cannot be read: $!" };
}

# Resolves the links of a path inside its volume, so that the person who asked can be shown the real path.
sub real_path {
    my ($place, $root, $relative) = @_;
    my $handle = open_beneath($root, $relative, $O_PATH | O_NOFOLLOW, $RESOLVE{NO_MAGICLINKS} | $RESOLVE{IN_ROOT}) or return;
    my $there = readlink '/proc/self/fd/' . fileno $handle;
    my $base = readlink '/proc/self/fd/' . fileno $root;
    return if !defined $there || !defined $base;
    $base = '' if $base eq '/';
    return if index($there, "$base/") != 0;
    return visible($place->{point} . substr($there, length $base), 4000);
}

# Does the same as open_entry, but ends the call unless the entry can be opened.
sub must_open_entry {
    my ($place, $from, $relative, $what) = @_;
    my $seen = open_entry($place, $from, $relative);
    return $seen if $seen->{stat};
    my $name = visible("$place->{point}/$relative", 500) . ($from eq 'live' ? '' : " in $from");
    fault('not-found', $what, "there is no $name", 'file.versions lists what there is', { reason => 'no-such-path' })
      if $seen->{missing};
    return fault('refused', $what, "$name: $seen->{trouble}", defined $seen->{real} ? "use the real path: $seen->{real}" : 'check it inside the container');
}

my %KIND = (S_IFREG, 'file', S_IFDIR, 'directory', S_IFLNK, 'symlink', S_IFIFO, 'fifo', S_IFSOCK, 'socket', S_IFBLK, 'block-device', S_IFCHR, 'character-device');

sub kind_of {
    my ($stat) = @_;
    return $KIND{ S_IFMT($stat->[2]) } // 'unknown';
}

# Returns a container's id map for 'u' or 'g', as ranges [inside, outside, count].
sub id_map {
    my ($config, $which) = @_;
    my @map;
    for my $line (@{ $config ? $config->{idmap} : [] }) {
        push @map, [$1, $2, $3] if $line =~ /\A\Q$which\E\s+([0-9]{1,9})\s+([0-9]{1,10})\s+([0-9]{1,9})\z/x;
    }
    return @map if @map;
    return ([0, 0, 65_536]) if $config && ($config->{now}{unprivileged} // '0') ne '1';
    return ([0, 100_000, 65_536]);
}

# Returns an owner as the container sees it, or 65534 (nobody) for one outside its map.
sub id_inside {
    my ($id, @map) = @_;
    for my $range (@map) {
        return $id - $range->[1] + $range->[0] if $id >= $range->[1] && $id < $range->[1] + $range->[2];
    }
    return 65_534;
}

sub stat_facts {
    my ($place, $stat) = @_;
    return {
        type => kind_of($stat), size => $stat->[7], mode => sprintf('%04o', $stat->[2] & oct 7777),
        uid => id_inside($stat->[4], id_map($place->{config}, 'u')), gid => id_inside($stat->[5], id_map($place->{config}, 'g')),
        mtime => sprintf('%.6f', $stat->[9]) + 0, links => $stat->[3],
    };
}
