package Bascule::Access::Users;

# ct.users, ct.user.ensure, ct.user.remove.

use strict;
use warnings;
use utf8;

use Bascule::Access::AccountLock qw(has_our_lock lock_account);
use Bascule::Access::Expiry qw(expiry_in_utc must_support_expiry);
use Bascule::Access::Homes qw(add_account is_placeholder read_homes reserve_uid set_keys_aside stray_homes);
use Bascule::Access::KeyLines qw(key_facts);
use Bascule::Access::Sshd qw(account_to_check has_chroot login_facts);
use Bascule::Access::Sudoers qw(sudoers_verdict);
use Bascule::Access::SudoersFiles qw(read_sudoers);
use Bascule::Answers qw(bad_input fault flag visible);
use Bascule::Commands qw($DRY_RUN failure_reason ok);
use Bascule::Config::Limits qw(must_be_open_container);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_flag a_mac a_marker a_text a_user a_vmid);
use Bascule::Guests::Config qw($KIND $NOUN);
use Bascule::Guests::Inside qw(as_user replace_argv script_argv);
use Bascule::Guests::Running qw(inside missing_inside must_inside must_run);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($CONFIG);

our @EXPORT_OK = qw(key_file named_user stat_inside strict_troubles users_of);

# Reads a container's passwd, shadow and group in one round trip. The number of colons shows which file a line is from.
sub users_of {
    my ($vmid) = @_;
    my $read = must_inside($vmid, ['cat', '--', '/etc/passwd', '-', '/etc/shadow', '/etc/group'], { stdin => "\n" }, "the users of $KIND $vmid are unknown");
    my (@users, %shadow, %member, %group);
    for my $line (split /\n/x, $read->{out}) {
        my @field = split /:/x, $line, -1;
        if (@field == 7) {
            my ($name) = $field[0] =~ /\A([A-Za-z0-9_][A-Za-z0-9_.-]{0,31}\$?)\z/x or next;
            push @users, { name => $name, uid => $field[2] =~ /\A([0-9]{1,10})\z/x ? $1 + 0 : -1, gecos => $field[4],
                home => $field[5] =~ m{\A(/[^\0]{0,1000})\z}x ? $1 : '/', shell => $field[6], gid => $field[3] };
        }
        elsif (@field == 9) { $shadow{ $field[0] } = { password => $field[1], expires => $field[7] } }
        elsif (@field == 4) {
            $group{ $field[2] } //= $field[0];
            $member{$_}{ $field[0] } = $field[2] for split /,/x, $field[3];
        }
    }
    for my $user (@users) {
        my $shadow = $shadow{ $user->{name} } || { password => '', expires => '' };
        $user->{locked} = $shadow->{password} =~ /\A[!*]/x ? 1 : 0;
        $user->{expired} = $shadow->{expires} =~ /\A[0-9]{1,9}\z/x && $shadow->{expires} * 86_400 < time ? 1 : 0;
        $user->{group}  = $group{ $user->{gid} };
        $user->{groups} = [sort keys %{ $member{ $user->{name} } || {} }];
        $user->{gids}   = [$user->{gid}, values %{ $member{ $user->{name} } || {} }];
    }
    return @users;
}

# GECOS cannot hold a colon.
sub gecos_of {
    my ($marker) = @_;
    (my $gecos = $marker) =~ tr/:/=/;
    return $gecos;
}

sub sudo_file {
    my ($user) = @_;
    return "/etc/sudoers.d/bascule-$user";
}

# Returns {path => {kind, mode, uid}} for those paths that exist in the container. A final symbolic link is not followed.
sub stat_inside {
    my ($vmid, @paths) = @_;
    return {} if !@paths;
    my $seen = inside($vmid, ['stat', '-c', '%F|%a|%u|%n', '--', @paths], {});
    missing_inside($vmid, ['stat'], 'nothing was done') if defined $seen->{code} && $seen->{code} == 127;
    fault('refused', 'nothing was done', "stat in $KIND $vmid said: " . failure_reason($seen), "check it inside the $NOUN")
      if !defined $seen->{code} || $seen->{late} || $seen->{cut} || $seen->{code} > 1;
    my %found;
    for my $line (split /\n/x, $seen->{out}) {
        $found{$4} = { kind => $1, mode => oct $2, uid => $3 } if $line =~ /\A([a-z\ -]{3,40})[|]([0-7]{1,5})[|]([0-9]+)[|](.+)\z/x;
    }
    return \%found;
}

sub ct_users {
    my ($args) = @_;
    my $vmid = $args->{vmid};
    must_run($vmid);
    my @users = users_of($vmid);
    fault('refused', "the users of $KIND $vmid are unknown", 'its passwd names more than 2000', "check it inside the $NOUN") if @users > 2000;
    my %file;
    for my $user (@users) { $file{ $user->{home} . $_ } = 1 for '', map { "/.ssh$_" } '', '/authorized_keys', '/authorized_keys2' }
    my $there = stat_inside($vmid, (sort keys %file), map { sudo_file($_->{name}) } grep { $_->{uid} >= 1000 } @users);
    my $sudoers = read_sudoers($vmid);
    my @found;
    my $reads = 0;
    for my $user (@users) {
        my @files = grep { $there->{$_} } key_files($user);
        my $person = $user->{uid} >= 1000 && $user->{uid} < 65_534;
        next if !@files && (!$person || is_placeholder($user) && $user->{locked});
        # Each file is one more round trip, and a container decides how many there are.
        $reads += @files;
        fault('refused', "the users of $KIND $vmid are unknown", 'more than 100 key files are in it', "check it inside the $NOUN") if $reads > 100;
        push @found, { %{ user_facts($vmid, $user, $there, @files) }, sudo_of_user($user, $there, $sudoers) };
    }
    my %answer = (vmid => $vmid, users => \@found);
    my @homes = $args->{homes} || $args->{login} ? read_homes($vmid) : ();
    $answer{homes} = [stray_homes(\@users, @homes)] if $args->{homes};
    if (my $name = $args->{login}) {
        # A rule may wait for an account that does not exist yet.
        my $verdict = sudoers_verdict($sudoers, account_to_check($name, '', @users), sudo_file($name));
        $answer{login} = { %{ login_facts($vmid, $name, \@users, @homes) }, sudoers => $verdict };
    }
    return \%answer;
}

# These groups count whatever sudoers says, since polkit, doas and su also go by them.
my %ADMIN = map { $_ => 1 } qw(sudo wheel admin root);

sub sudo_of_user {
    my ($user, $there, $sudoers) = @_;
    my $ours    = $there->{ sudo_file($user->{name}) };
    my $verdict = sudoers_verdict($sudoers, $user, $ours ? sudo_file($user->{name}) : '');
    my $has_any = $user->{uid} == 0 || $ours || defined $verdict->{file} || grep { $ADMIN{$_} } @{ $user->{groups} };
    return (sudo => flag($has_any), ourSudo => flag($ours), sudoers => $verdict);
}

sub user_facts {
    my ($vmid, $user, $there, @files) = @_;
    my @keys;
    my @troubles = strict_troubles($user, $there, @files);
    for my $file (@files) {
        my $read = key_file($vmid, $user, $file);
        if (defined $read->{text}) { push @keys, map { +{ %{$_}, file => visible($file, 300) } } expiry_in_utc($vmid, key_facts($read->{text})) }
        else                       { push @troubles, { why => visible("$file: $read->{why}", 500) } }
    }
    return {
        name => $user->{name}, uid => $user->{uid}, shell => visible($user->{shell}, 200), home => visible($user->{home}, 300),
        locked => flag($user->{locked}), expired => flag($user->{expired}), groups => [map { visible($_, 100) } @{ $user->{groups} }],
        ours => flag($user->{gecos} =~ /\Abascule=/x), note => visible($user->{gecos}, 200), keys => \@keys,
        troubles => [map { $_->{why} } @troubles],
        has_our_lock($user) && keys_bypass_lock($vmid, $user, $there) ? (keysBypassLock => flag(1)) : (),
        @troubles && !grep({ !$_->{was_read} } @troubles) ? (reason => 'strict-modes') : (),
    };
}

sub key_files {
    my ($user) = @_;
    return map { "$user->{home}/.ssh/$_" } qw(authorized_keys authorized_keys2);
}

# Whether a key would open the account despite our lock. $there is what stat_inside has said about its key files.
sub keys_bypass_lock {
    my ($vmid, $user, $there) = @_;
    $there //= stat_inside($vmid, key_files($user));
    return 0 if !grep { $there->{$_} && $there->{$_}{kind} ne 'regular empty file' } key_files($user);
    return has_chroot($vmid, $user->{name});
}

# Lists why sshd would refuse this user's keys. StrictModes wants the home, .ssh and the file to belong to the user or root,
# and to be writable by nobody else. A link is only reported, since sshd checks its target.
sub strict_troubles {
    my ($user, $there, @files) = @_;
    my @troubles;
    for my $path ($user->{home}, "$user->{home}/.ssh", @files) {
        my ($name, $seen) = (visible($path, 300), $there->{$path});
        push @troubles, { why => "its home folder $name is missing" } if !$seen && $path eq $user->{home};
        next if !$seen;
        my $fits = (grep { $path eq $_ } @files) ? $seen->{kind} =~ /\Aregular\s/x : $seen->{kind} eq 'directory';
        if (!$fits) { push @troubles, { why => "$name is a $seen->{kind}" }; next }
        my @faults;
        push @faults, "belongs to uid $seen->{uid}" if $seen->{uid} != 0 && $seen->{uid} != $user->{uid};
        push @faults, sprintf 'can be written by others (mode %04o)', $seen->{mode} if $seen->{mode} & oct 22;
        push @troubles, map { +{ why => "$name $_, so sshd takes no key", was_read => 1 } } @faults;
    }
    return @troubles;
}

# Reads a user's key file as that user, as sshd does, so a symbolic link there reaches only what they may read anyway.
sub key_file {
    my ($vmid, $user, $file) = @_;
    my $read = inside($vmid, [as_user($user->{name}, 'head', '-c', '262145', '--', $file)], { wait => 10 });
    missing_inside($vmid, ['runuser'], "the keys in $KIND $vmid were not read") if defined $read->{code} && $read->{code} == 127;
    return { why => failure_reason($read) } if !ok($read);
    return { why => 'it is larger than 262144 bytes' } if length $read->{out} > 262_144;
    return { text => $read->{out} };
}

sub named_user {
    my ($vmid, $name) = @_;
    my ($user) = grep { $_->{name} eq $name } users_of($vmid);
    return $user;
}

sub person_or_fault {
    my ($vmid, $user) = @_;
    fault('forbidden', "$user->{name} in $KIND $vmid was not changed", "it is a system account (uid $user->{uid})", 'choose another name')
      if $user->{uid} < 1000 || $user->{uid} >= 65_534;
    return;
}

sub ensure_state {
    my ($args, $user, $there) = @_;
    my $has_sudo = $there->{ sudo_file($args->{user}) } ? 1 : 0;
    return { state => $args->{lock} && !$has_sudo ? 'already' : 'absent', evidence => "no account $args->{user}" } if !$user;
    my $evidence = "account $args->{user}, uid $user->{uid}, " . ($user->{gecos} eq gecos_of($args->{marker}) ? 'with' : 'without') . " the marker, " . ($has_sudo ? 'with' : 'without') . ' our sudo line';
    $evidence .= has_our_lock($user) ? ', locked' : ', not locked' if $args->{lock};
    return { state => 'partial', evidence => $evidence } if $has_sudo != $args->{sudo} || $args->{lock} && !has_our_lock($user);
    return { state => 'partial', evidence => "$evidence, with keys and a ChrootDirectory" } if $args->{lock} && keys_bypass_lock($args->{vmid}, $user);
    return { state => $user->{gecos} eq gecos_of($args->{marker}) ? 'done' : 'already', evidence => $evidence };
}

sub ct_user_ensure_probe {
    my ($args) = @_;
    must_run($args->{vmid}, $args->{mac});
    return ensure_state($args, named_user($args->{vmid}, $args->{user}), stat_inside($args->{vmid}, sudo_file($args->{user})));
}

sub ct_user_ensure {
    my ($args, $config) = @_;
    my ($vmid, $name) = @{$args}{qw(vmid user)};
    return ct_user_lock($args) if $args->{lock};
    my $what = "$name was not set up in $KIND $vmid";
    fault('forbidden', $what, 'this node does not allow sudo for people', "set sudo to true in $CONFIG") if $args->{sudo} && !$config->{sudo};
    must_run($vmid, $args->{mac});
    my @users = users_of($vmid);
    my ($user) = grep { $_->{name} eq $name } @users;
    must_be_open_container($vmid, $config) if !$user || $args->{sudo};
    my $there = stat_inside($vmid, sudo_file($name), '/etc/sudoers.d', '/bin/bash');
    if ($user) {
        person_or_fault($vmid, $user);
        fault('conflict', $what, 'an account of this name is there already and was not made by Bascule', 'import it first (ssh import), or choose another name')
          if $user->{gecos} !~ /\Abascule=/x && !$args->{adopt};
    }
    fault('conflict', $what, "$KIND $vmid has no sudo", 'install sudo in it, or grant without sudo') if $args->{sudo} && !$there->{'/etc/sudoers.d'};
    my $made = 0;
    if (!$user) {
        must_support_expiry($vmid, $what);
        my $shell = $there->{'/bin/bash'} ? '/bin/bash' : '/bin/sh';
        add_account($vmid, { name => $name, gecos => gecos_of($args->{marker}), shell => $shell, new_home => $args->{newHome} }, \@users, $what);
        $made = 1;
    }
    my $sudo = set_sudo($vmid, $name, $args->{sudo}, $there->{ sudo_file($name) }, $what);
    return { vmid => $vmid, user => $name, made => flag($made), sudo => flag($args->{sudo}), changed => flag($made || $sudo) };
}

# This only ends access: it makes no account, and never locks one that somebody else made.
sub ct_user_lock {
    my ($args) = @_;
    my ($vmid, $name) = @{$args}{qw(vmid user)};
    my $what = "$name was not locked in $KIND $vmid";
    bad_input('a locked account has no sudo') if $args->{sudo};
    must_run($vmid, $args->{mac});
    my $user = named_user($vmid, $name);
    if ($user) {
        person_or_fault($vmid, $user);
        fault('conflict', $what, 'the account was not made by Bascule', 'lock it by hand') if $user->{gecos} !~ /\Abascule=/x;
    }
    my $sudo  = set_sudo($vmid, $name, 0, stat_inside($vmid, sudo_file($name))->{ sudo_file($name) }, $what);
    my $locks = $user && !has_our_lock($user);
    lock_account($vmid, $user, $what) if $locks;
    # This comes last, so that its failure cannot prevent the lock.
    my $moves = $user && keys_bypass_lock($vmid, $user);
    set_keys_aside($vmid, $name, $user->{home}, "the keys of $name in $KIND $vmid were not set aside") if $moves;
    return { vmid => $vmid, user => $name, made => flag(0), sudo => flag(0), changed => flag($locks || $sudo || $moves) };
}

# Writes or removes our own file in sudoers.d. sudo skips names with a dot, so the half-written file has no effect.
sub set_sudo {
    my ($vmid, $name, $wanted, $there, $what) = @_;
    my $file = sudo_file($name);
    return 0 if !$wanted && !$there;
    if (!$wanted) {
        must_inside($vmid, ['rm', '-f', '--', $file], { changes => 1 }, $what);
        return 1;
    }
    return 0 if $there;
    must_inside($vmid, [replace_argv($file, "$file.new", '0440')], { stdin => "$name ALL=(ALL:ALL) NOPASSWD: ALL\n", changes => 1 }, $what);
    return 1;
}

sub ct_user_remove_probe {
    my ($args) = @_;
    must_run($args->{vmid}, $args->{mac});
    my $user = named_user($args->{vmid}, $args->{user});
    my $there = stat_inside($args->{vmid}, sudo_file($args->{user}));
    return { state => 'absent', evidence => "account $args->{user}, uid $user->{uid}, is there" } if $user;
    return { state => 'partial', evidence => "no account $args->{user}, but its sudo line is left" } if %{$there};
    return { state => 'already', evidence => "no account $args->{user}; who removed it is not recorded" };
}

sub ct_user_remove {
    my ($args) = @_;
    my ($vmid, $name) = @{$args}{qw(vmid user)};
    my $what = "$name was not removed from $KIND $vmid";
    must_run($vmid, $args->{mac});
    my @users = users_of($vmid);
    my ($user) = grep { $_->{name} eq $name } @users;
    my $there = stat_inside($vmid, sudo_file($name));
    if ($user) {
        person_or_fault($vmid, $user);
        fault('conflict', $what, 'the account was not made by Bascule', 'import it first (ssh import), or remove it by hand') if $user->{gecos} !~ /\Abascule=/x && !$args->{adopt};
    }
    set_sudo($vmid, $name, 0, $there->{ sudo_file($name) }, $what);
    if ($user) {
        remove_account($vmid, $user, $args->{home}, $what);
        reserve_uid($vmid, $user, @users);
    }
    return { vmid => $vmid, user => $name, removed => flag($user), home => $args->{home}, changed => flag($user || %{$there}) };
}

# Not every guest has a pkill that selects by user. A process may end between the two commands.
my $END_PROCESSES = <<'END';
cd "$1" && for file in $(grep -lsE "^Uid:([[:space:]][0-9]+)?[[:space:]]$2[[:space:]]" [0-9]*/status); do
  kill -KILL "${file%/*}"
done
END

# Blocks new logins, ends the processes, then deletes the account. userdel exits with 8 while a process is left.
sub remove_account {
    my ($vmid, $user, $home, $what) = @_;
    my $name = $user->{name};
    must_inside($vmid, ['usermod', '--expiredate', '1', '--', $name], { changes => 1 }, $what);
    my $delete = ['userdel', ($home eq 'remove' ? '--remove' : ()), '--', $name];
    if ($DRY_RUN) { must_inside($vmid, $delete, { changes => 1 }, $what); return }
    for my $try (1 .. 5) {
        inside($vmid, [script_argv('kill', $END_PROCESSES, '/proc', $user->{uid})], {});
        my $result = inside($vmid, $delete, { wait => 120 });
        return if ok($result) || (defined $result->{code} && ($result->{code} == 6 || $result->{code} == 12));
        next if defined $result->{code} && $result->{code} == 8;
        fault('refused', $what, "userdel in $KIND $vmid said: " . failure_reason($result), "check it inside the $NOUN");
    }
    return fault('conflict', $what, 'its processes do not end', "restart the $NOUN, then try again");
}

my %USER = (vmid => [\&a_vmid, 1], mac => [\&a_mac, 0], user => [\&a_user, 1]);
$VERB{'ct.users'} = { args => { vmid => [\&a_vmid, 1], homes => [\&a_flag, 0], login => [\&a_user, 0] }, vms => 1, run => \&ct_users };
$VERB{'ct.user.ensure'} = {
    args => { %USER, marker => [\&a_marker, 1], sudo => [\&a_flag, 1], adopt => [\&a_flag, 0], lock => [\&a_flag, 0], newHome => [\&a_flag, 0] },
    vms => 1, changes => 'vmid', run => \&ct_user_ensure, probe => \&ct_user_ensure_probe,
};
$VERB{'ct.user.remove'} = {
    args => { %USER, home => [sub { return a_text(@_, qr/\A(keep|remove)\z/x, 'keep or remove') }, 1], adopt => [\&a_flag, 0] },
    vms => 1, changes => 'vmid', run => \&ct_user_remove, probe => \&ct_user_remove_probe,
};

1;
