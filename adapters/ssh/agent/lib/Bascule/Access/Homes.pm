package Bascule::Access::Homes;

# The uids and homes of former accounts.
# Files outlast their account, and useradd gives the highest uid out again once it is free. So a placeholder, with which
# nobody can log in, takes the uid of each removed account. Programs before 1.9.0 left homes without one.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(fault visible);
use Bascule::Exporter qw(import);
use Bascule::Guests::Config qw($KIND $NOUN);
use Bascule::Guests::Inside qw(as_user script_argv);
use Bascule::Guests::Running qw(must_inside);

our @EXPORT_OK = qw(add_account choose_home is_placeholder read_homes reserve_uid set_keys_aside stray_homes);

my $PLACEHOLDER = 'bascule-former-';

# The comment of a placeholder whose account name has gone to another person. No account gets its home again.
my $RETIRED = 'retired';

sub is_placeholder {
    my ($user) = @_;
    return $user->{name} =~ /\A$PLACEHOLDER[0-9]+\z/x;
}

sub reserve_uid {
    my ($vmid, $user, @users) = @_;
    return if grep { is_placeholder($_) && $_->{uid} == $user->{uid} } @users;
    my @locked = qw(--no-create-home --no-log-init --home-dir /nonexistent --shell /bin/false);
    must_inside($vmid, ['useradd', '--non-unique', '--uid', $user->{uid}, @locked, '--', "$PLACEHOLDER$user->{uid}"],
        { changes => 1 }, "$user->{name} was removed from $KIND $vmid, but its uid is not reserved");
    return;
}

my $LIST_HOMES = <<'END';
base=$(sed -n 's/^HOME=//p' "$1" 2> /dev/null); base=${base:-$2}; base=${base%/}
echo "$base"
set --
for path in "$base"/* "$base"/*/.ssh; do [ ! -e "$path" ] || set -- "$@" "$path"; done
[ $# = 0 ] || stat -L -c '%u|%F|%n' -- "$@"
END

# Returns the folder in which useradd makes homes, and then the folders in it as {path, uid, has_ssh}.
sub read_homes {
    my ($vmid) = @_;
    my $what = "the home folders of $KIND $vmid are unknown";
    my $said = must_inside($vmid, [script_argv('homes', $LIST_HOMES, '/etc/default/useradd', '/home')], {}, $what);
    my ($base) = $said->{out} =~ m{\A(/[A-Za-z0-9_./-]{1,200})\n}x
      or fault('refused', $what, 'HOME in its /etc/default/useradd is no plain path', "correct it inside the $NOUN");
    my %uid = reverse $said->{out} =~ /^([0-9]{1,10})[|]directory[|](.{1,600})$/gmx;
    my @paths = grep { m{\A\Q$base\E/[^/]+\z}x } sort keys %uid;
    return ($base, map { +{ path => $_, uid => $uid{$_} + 0, has_ssh => exists $uid{"$_/.ssh"} } } @paths);
}

# useradd gives people the uids of this range.
sub is_given_out {
    my ($uid) = @_;
    return $uid >= 1000 && $uid < 60_000;
}

# Lists the homes whose uid is free, or belongs to the account of somebody else, which is then the `owner`.
sub stray_homes {
    my ($users, undef, @homes) = @_;
    my %holders;
    push @{ $holders{ $_->{uid} } }, $_ for @{$users};
    my @strays;
    for my $home (grep { is_given_out($_->{uid}) } @homes) {
        my @holders = @{ $holders{ $home->{uid} } || [] };
        next if grep { is_placeholder($_) || index("$_->{home}/", "$home->{path}/") == 0 } @holders;
        my ($owner) = @holders;
        # People own other folders there too, such as /home/shared.
        next if $owner && !$home->{has_ssh} && $owner->{gecos} !~ /\Abascule=/x;
        push @strays, { path => visible($home->{path}, 300), uid => $home->{uid}, owner => $owner && $owner->{name} };
    }
    return @strays;
}

# Chooses the home of a new account: {path}, with `uid` if it takes over what an account of its name has left. A home
# whose uid somebody else has had is not taken over, since they could have put anything into it. `taken` names it.
sub choose_home {
    my ($name, $users, $base, @homes) = @_;
    my %home = map { $_->{path} => $_ } grep { $_->{path} !~ m{/$PLACEHOLDER[0-9]+\z}x } @homes;
    my %claims;
    $claims{ $_->{uid} }++ for values %home, grep { !is_placeholder($_) } @{$users};
    $claims{ $_->{uid} }++ for grep { is_placeholder($_) && $_->{gecos} eq $RETIRED } @{$users};
    my ($path, $number) = ("$base/$name", 1);
    while (my $old = $home{$path}) {
        return { path => $path, uid => $old->{uid} } if is_given_out($old->{uid}) && $claims{ $old->{uid} } == 1;
        $path = "$base/$name." . ++$number;
    }
    return { path => $path, taken => $number > 1 ? "$base/$name" : undef };
}

# Keeps the homes that accounts of this name have left from every later one. Returns the accounts as they are then.
sub retire_homes {
    my ($vmid, $name, $users, $homes, $what) = @_;
    my @users = @{$users};
    while (defined(my $uid = choose_home($name, \@users, @{$homes})->{uid})) {
        reserve_uid($vmid, { name => $name, uid => $uid }, @users);
        must_inside($vmid, ['usermod', '--comment', $RETIRED, '--', "$PLACEHOLDER$uid"], { changes => 1 }, $what);
        push @users, { name => "$PLACEHOLDER$uid", uid => $uid, gecos => $RETIRED, home => '/nonexistent' };
    }
    return \@users;
}

my $SET_ASIDE = <<'END';
for file; do
  [ -s "$file" ] || [ -L "$file" ] || continue
  aside=$file.former number=1
  while [ -e "$aside" ]; do number=$((number + 1)); aside=$file.former.$number; done
  mv -T -f -- "$file" "$aside" || exit
done
END

# Keys that were added by hand have ended with the access, and must not work again. Anybody can write our marker, so
# the whole files are renamed.
sub set_keys_aside {
    my ($vmid, $name, $home, $what) = @_;
    my @files = map { "$home/.ssh/$_" } qw(authorized_keys authorized_keys2);
    must_inside($vmid, [as_user($name, script_argv('retire', $SET_ASIDE, @files))], { changes => 1 }, $what);
    return;
}

# The account has no password that could be changed. If that aged, PAM would refuse its keys and its cron jobs.
my @NO_AGEING = ('--key', 'PASS_MAX_DAYS=-1', '--inactive', '-1', '--expiredate', '');

sub add_account {
    my ($vmid, $account, $users, $what) = @_;
    my $name = $account->{name};
    my $change = sub { return must_inside($vmid, [@_], { changes => 1 }, $what) };
    my ($base, @homes) = read_homes($vmid);
    $users = retire_homes($vmid, $name, $users, [$base, @homes], $what) if $account->{new_home};
    my $home = choose_home($name, $users, $base, @homes);
    # The password is '*' because sshd without PAM refuses an account whose password begins with '!'.
    my @add = ('useradd', '--create-home', '--password', q{*}, '--comment', $account->{gecos}, '--shell', $account->{shell},
        '--home-dir', $home->{path}, @NO_AGEING);
    if (!defined $home->{uid}) {
        my ($freed) = sort { $b <=> $a } map { $_->{uid} } grep { !$_->{owner} } stray_homes($users, $base, @homes);
        $change->(@add, (defined $freed ? ('--key', 'UID_MIN=' . ($freed + 1)) : ()), '--', $name);
        return;
    }
    $change->('userdel', '--', $_->{name}) for grep { $_->{uid} == $home->{uid} } @{$users};
    $change->(@add, '--uid', $home->{uid}, '--', $name);
    set_keys_aside($vmid, $name, $home->{path}, $what);
    return;
}

1;
