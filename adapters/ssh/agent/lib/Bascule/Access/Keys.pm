package Bascule::Access::Keys;

# ct.keys.set, jump.keys, jump.keys.set.

use strict;
use warnings;
use utf8;

use Digest::SHA ();
use Fcntl qw(S_ISDIR S_IWGRP S_IWOTH);
use Time::HiRes ();

use Bascule::Access::AccountLock qw(has_our_lock reopen_account);
use Bascule::Access::Expiry qw(localize_expiry);
use Bascule::Access::Jump qw(with_borrowed_options without_borrowed_options);
use Bascule::Access::KeyLines qw(
    change_markers checked_key_line key_facts key_line lines_state marked_lines markers_state new_key_lines
    replace_marked_lines
);
use Bascule::Access::Users qw(key_file named_user stat_inside strict_troubles);
use Bascule::Answers qw(bad_input false fault one_line true visible);
use Bascule::Commands qw($DRY_RUN record_dry_run);
use Bascule::Config::Limits qw(must_be_open_container must_lead_away_from_nodes);
use Bascule::Fields qw(a_mac a_marker a_text a_user a_vmid some_lines);
use Bascule::Guests::Config qw($KIND $NOUN);
use Bascule::Guests::Inside qw(as_user replace_argv);
use Bascule::Guests::Running qw(must_inside must_run);
use Bascule::Node::Files qw(replace_file trusted_text);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($CONFIG $JUMP_KEYS $OWNER $PASSWD);

sub checked_lines {
    my ($args, $jump) = @_;
    my $number = 0;
    my %seen;
    my @lines = map { checked_key_line('lines[' . $number++ . ']', $_, $args->{marker}, $jump) } @{ $args->{lines} };
    bad_input('the same line is given twice') if grep { $seen{$_}++ } @lines;
    return @lines;
}

# Reads the user, and the path and text of their key file in the container ('' when there is none yet).
sub keys_now {
    my ($args) = @_;
    my ($vmid, $name) = @{$args}{qw(vmid user)};
    must_run($vmid, $args->{mac});
    my $user = named_user($vmid, $name) or fault('not-found', "the keys of $name in $KIND $vmid were not changed", 'there is no such account', 'ct.user.ensure makes it');
    fault('refused', "the keys of $name in $KIND $vmid were not changed", 'its home folder has a name that cannot be used', 'correct it in /etc/passwd')
      if $user->{home} !~ m{\A/[^\n]+\z}x || "$user->{home}/" =~ m{/[.][.]?/}x;
    my $folder = "$user->{home}/.ssh";
    my $file = "$folder/authorized_keys";
    my $there = stat_inside($vmid, $user->{home}, $folder, $file);
    for my $path ($folder, $file) {
        my $kind = $there->{$path} ? $there->{$path}{kind} : next;
        fault('refused', "the keys of $name in $KIND $vmid were not changed", visible($path, 300) . " is a $kind", "check it inside the $NOUN")
          if $kind ne ($path eq $folder ? 'directory' : 'regular file') && $kind ne 'regular empty file';
    }
    my $read = $there->{$file} ? key_file($vmid, $user, $file) : { text => '' };
    fault('refused', "the keys of $name in $KIND $vmid were not changed", visible($file, 300) . ": $read->{why}", "check it inside the $NOUN") if !defined $read->{text};
    return { user => $user, folder => $folder, file => $file, text => $read->{text}, there => $there };
}

sub wanted_lines {
    my ($args) = @_;
    my @lines = checked_lines($args, 0);
    bad_input('lines that are taken over have no options') if $args->{foreign} && grep { key_line($_)->{options} ne '' } @lines;
    return @lines;
}

# Adopting never grants access: a key that has been removed meanwhile is not written again.
sub must_have_adopted_all {
    my ($args, $text, @lines) = @_;
    my $state = markers_state($text, $args->{marker}, 'adopt', @lines);
    return if $state->{state} eq 'done';
    return fault('changed', "the keys of $args->{user} in $KIND $args->{vmid} were not changed", "$state->{evidence}: the others are gone, or have options", 'check who has which keys, then ask again');
}

# Keys are written so that they work, which takes our lock away. No field asks for that, since an account may be locked
# between the plan of an extension and its approval, and the approved call must stay the same.
sub reopens {
    my ($args, $user) = @_;
    return @{ $args->{lines} } && !$args->{foreign} && has_our_lock($user);
}

sub ct_keys_probe {
    my ($args) = @_;
    my @lines = wanted_lines($args);
    return markers_state(keys_now($args)->{text}, $args->{marker}, $args->{foreign}, @lines) if $args->{foreign};
    my $now = keys_now($args);
    return { state => 'absent', evidence => "the account $args->{user} is locked" } if reopens($args, $now->{user});
    return lines_state($now->{text}, $args->{marker}, localize_expiry($args->{vmid}, 'the keys were not compared', @lines));
}

# Everything is done as the user, so any link that they planted leads only where they could write themselves.
sub ct_keys_set {
    my ($args, $config) = @_;
    my ($vmid, $name) = @{$args}{qw(vmid user)};
    my @lines = wanted_lines($args);
    my $now = keys_now($args);
    my $what = "the keys of $name in $KIND $vmid were not changed";
    @lines = localize_expiry($vmid, $what, @lines);
    if (reopens($args, $now->{user})) {
        must_be_open_container($vmid, $config);
        reopen_account($vmid, $now->{user}, $what);
        $now->{text} = '';
    }
    must_be_open_container($vmid, $config) if !$args->{foreign} && new_key_lines($now->{text}, $args->{marker}, @lines);
    my $text = $args->{foreign} ? change_markers($now->{text}, $args->{marker}, $args->{foreign}, @lines) : replace_marked_lines($now->{text}, $args->{marker}, @lines);
    must_have_adopted_all($args, $text, @lines) if ($args->{foreign} // '') eq 'adopt';
    my $removed = scalar marked_lines($now->{text}, $args->{marker});
    my @troubles = map { $_->{why} }
      strict_troubles($now->{user}, $now->{there}, grep { $text eq $now->{text} && $now->{there}{$_} } $now->{file});
    return { vmid => $vmid, user => $name, changed => false(), lines => scalar @lines, troubles => \@troubles } if $text eq $now->{text};
    bad_input('the key file would grow beyond 262144 bytes') if length $text > 262_144;
    ($text) = $text =~ /\A(.*)\z/xs;
    write_keys($vmid, $name, $now, $text, $what, $args->{marker});
    return { vmid => $vmid, user => $name, changed => true(), lines => scalar @lines, replaced => $removed, troubles => \@troubles };
}

sub write_keys {
    my ($vmid, $name, $now, $text, $what, $marker) = @_;
    my $home = $now->{user}{home};
    fault('refused', $what, 'its home folder ' . visible($home, 300) . ' is missing', "make it inside the $NOUN, owned by $name") if !$now->{there}{$home};
    my $new = "$now->{folder}/.authorized_keys." . substr Digest::SHA::sha256_hex("$marker $$ " . Time::HiRes::time()), 0, 16;
    must_inside($vmid, [as_user($name, replace_argv($now->{file}, $new, '600'))], { stdin => $text, changes => 1 }, $what);
    return if $DRY_RUN;
    my $read = key_file($vmid, $now->{user}, $now->{file});
    fault('in-doubt', $what, 'the file reads differently from what was written', "check it inside the $NOUN") if !defined $read->{text} || $read->{text} ne $text;
    return;
}

# Each line of a key also holds what its later ones open, so the file grows with the square of somebody's grants.
our $JUMP_LIMIT = 4_194_304;

# A jump account's keys are in a folder that only root can write (sshd: AuthorizedKeysFile), so nobody else can interfere.
sub jump_text {
    my ($args, $config) = @_;
    fault('forbidden', 'nothing was done', "this node has no jump account named $args->{user}", "add it to jump in $CONFIG") if !$config->{jump}{ $args->{user} };
    my @stat = lstat $JUMP_KEYS;
    fault('unavailable', 'nothing was done', "$JUMP_KEYS is missing", 'run what bascule setup node --script prints again') if !@stat;
    fault('forbidden', 'nothing was done', "$JUMP_KEYS is not a folder that only root can write", "chown root:root $JUMP_KEYS && chmod 755 $JUMP_KEYS")
      if !S_ISDIR($stat[2]) || $stat[4] != $OWNER || $stat[2] & (S_IWGRP | S_IWOTH);
    jump_shell($args->{user});
    return trusted_text("$JUMP_KEYS/$args->{user}", $JUMP_LIMIT) // '';
}

# With a real shell, "restrict" would still let a key run commands.
sub jump_shell {
    my ($name) = @_;
    my ($line) = grep { /\A\Q$name\E:/x } split /\n/x, trusted_text($PASSWD, 4_194_304) // '';
    my @field = split /:/x, $line // '';
    fault('not-found', 'nothing was done', "there is no account $name on this node", 'run what bascule setup node --script prints again') if @field < 7;
    fault('forbidden', 'nothing was done', "the account $name can run commands (its shell is " . one_line($field[6]) . ')', "usermod --shell /usr/sbin/nologin $name")
      if $field[6] !~ m{/(?:nologin|false)\z}x || $field[2] eq '0';
    return;
}

# Lists every line of the account, without its borrowed options.
sub jump_keys {
    my ($args, $config) = @_;
    return { user => $args->{user}, keys => [key_facts(without_borrowed_options(jump_text($args, $config)), 10_000)] };
}

sub jump_keys_probe {
    my ($args, $config) = @_;
    my @lines = checked_lines($args, 1);
    return lines_state(without_borrowed_options(jump_text($args, $config)), $args->{marker}, @lines);
}

# Lines that are there already pass, so that one key of an old grant can always be removed.
sub must_jump_away_from_nodes {
    my ($args, $old, @lines) = @_;
    my @new = new_key_lines(without_borrowed_options($old), $args->{marker}, @lines);
    my %addresses = map { tr/[]//dr => 1 } map { /permitopen="([^"]+):[0-9]+"/gx } @new;
    must_lead_away_from_nodes($_, 'the jump host was not opened', 'correct the address of the guest')
      for sort keys %addresses;
    return;
}

sub jump_keys_set {
    my ($args, $config) = @_;
    my @lines = checked_lines($args, 1);
    my $old = jump_text($args, $config);
    must_jump_away_from_nodes($args, $old, @lines) if !($config->{jumpToNodes} // 1);
    my $text = with_borrowed_options(replace_marked_lines($old, $args->{marker}, @lines));
    return { user => $args->{user}, changed => false(), lines => scalar @lines } if $text eq $old;
    # If the file grew too large to be read again, nobody could revoke a grant.
    fault('conflict', "the keys of $args->{user} were not changed", "their file would grow beyond $JUMP_LIMIT bytes", 'end SSH access that nobody needs any more') if length $text > $JUMP_LIMIT && length $text > length $old;
    my $file = "$JUMP_KEYS/$args->{user}";
    if ($DRY_RUN) { record_dry_run('write', [$file], { stdin => $text }) }
    else          { replace_file($file, $text, oct 644) }
    return { user => $args->{user}, changed => true(), lines => scalar @lines, replaced => scalar marked_lines($old, $args->{marker}) };
}

my %KEYS = (user => [\&a_user, 1], marker => [\&a_marker, 1], lines => [\&some_lines, 1]);
$VERB{'ct.keys.set'} = { args => { %KEYS, vmid => [\&a_vmid, 1], mac => [\&a_mac, 0], foreign => [sub { return a_text(@_, qr/\A(adopt|release)\z/x, 'adopt or release') }, 0] }, vms => 1, changes => 'vmid', run => \&ct_keys_set, probe => \&ct_keys_probe };
$VERB{'jump.keys'} = { args => { user => [\&a_user, 1] }, run => \&jump_keys };
$VERB{'jump.keys.set'} = { args => {%KEYS}, changes => 'jump', run => \&jump_keys_set, probe => \&jump_keys_probe };

1;
