using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;

namespace Synod.ZooKeeper.Tests;

public sealed class TreeStateTests
{
    private static readonly byte[] s_password = [.. Enumerable.Repeat((byte)7, Frames.PasswordBytes)];
    private static readonly Ballot s_first = new(1, new NodeId(1), 1);
    private static readonly Ballot s_second = new(2, new NodeId(2), 1);

    private readonly TreeState _state = TreeState.Create(seed: 1);
    private readonly Session _session;
    private byte[] _identities = [];
    private ulong _slot;
    private long _bytesMax = long.MaxValue;

    public TreeStateTests() => _session = Attach().Session!;

    [Fact]
    public void Commands_of_a_connection_take_effect_only_in_their_order()
    {
        Assert.Equal(CommandResult.OutOfOrder, Apply(Writes(_session, 2, Call.Create("/second"))).Result);
        Assert.Null(_state.Nodes.Find("/second"u8));
        Assert.Equal(CommandResult.Done, Apply(Writes(_session, 1, Call.Create("/first"))).Result);
        Assert.Equal(CommandResult.Done, Apply(Writes(_session, 2, Call.Create("/second"))).Result);
        Assert.Equal(CommandResult.OutOfOrder, Apply(Writes(_session, 2, Call.Delete("/second"))).Result);
    }

    [Fact]
    public void Late_writes_of_an_old_connection_have_no_effect()
    {
        Assert.Equal(_session.Id, Attach(_session.Id).Session!.Id);
        Assert.Equal(CommandResult.Moved, Apply(Writes(_session, 1, Call.Create("/late"))).Result);
        Assert.Null(_state.Nodes.Find("/late"u8));
    }

    [Fact]
    public void Verdicts_of_an_earlier_leader_or_on_an_earlier_connection_do_not_count()
    {
        Run(Call.Create("/lock", CreateMode.Ephemeral));
        Apply(TreeCommands.Keeper(s_second));
        Apply(TreeCommands.Verdicts(s_first, [(_session, Verdict.Expired)]));
        var resumed = Attach(_session.Id).Session!;
        Apply(TreeCommands.Verdicts(s_second, [(_session, Verdict.Expired)]));
        Assert.NotNull(_state.Nodes.Find("/lock"u8));

        Apply(TreeCommands.Verdicts(s_second, [(resumed, Verdict.Expired)]));
        Assert.Null(_state.Nodes.Find("/lock"u8));
        Assert.Equal(CommandResult.Expired, Attach(_session.Id).Result);
    }

    /// <summary>The counts differ between members.</summary>
    [Fact]
    public void Counts_of_silence_change_nothing_that_is_replicated()
    {
        var earlier = TreeState.Create(seed: 1);
        earlier.Apply(new Slot(1), TreeCommands.Handshake(new Handshake(0, 4000, 0, s_password, true)), false);
        earlier.Apply(new Slot(2), TreeCommands.Keeper(s_first).AsSpan(..^1), false);
        earlier.Apply(new Slot(3), [byte.MaxValue], false);

        Apply(TreeCommands.Keeper(s_first, countsAll: true));
        Apply(TreeCommands.Silences(s_first, [(_session, TimeSpan.FromSeconds(2))]));
        _state.Silences.Now += TimeSpan.FromSeconds(1);

        Assert.Equal(TimeSpan.FromSeconds(3), _state.Silences.Of(_session.Id));
        Assert.Equal(earlier.EffectSum, _state.EffectSum);
    }

    [Theory]
    [InlineData("verdict")]
    [InlineData("handshake")]
    [InlineData("keeper of format 5")]
    public void A_count_ends_when_the_session_may_be_renewed_and_no_earlier_leader_revives_it(string cause)
    {
        Apply(TreeCommands.Keeper(s_second, countsAll: true));
        Assert.NotNull(_state.Silences.Of(_session.Id));

        Apply(cause switch
        {
            "verdict" => TreeCommands.Verdicts(s_second, [(_session, Verdict.Heard)]),
            "handshake" => TreeCommands.Handshake(new Handshake(0, 4000, _session.Id, s_password, true)),
            _ => TreeCommands.Keeper(s_second)[..^1],
        });
        Apply(TreeCommands.Silences(s_first, [(_session, TimeSpan.FromSeconds(2))]));

        Assert.Null(_state.Silences.Of(_session.Id));
    }

    [Fact]
    public void Skipped_slots_raise_zxids_and_end_the_sessions_that_have_seen_lost_writes()
    {
        var other = Attach().Session!;
        var saved = Run(Call.Create("/lock", CreateMode.Ephemeral)).Zxid;
        _slot += 1_000_000;
        Assert.Equal(CommandResult.Done, Attach(other.Id, seen: saved).Result);
        Assert.Equal(CommandResult.Expired, Attach(_session.Id, seen: saved + 1).Result);
        Assert.Null(_state.Nodes.Find("/lock"u8));
        Assert.True(Attach().Session!.Id > saved + 1_000_000);
    }

    /// <summary>The lost members gave the lock to another session, under the same zxid.</summary>
    [Fact]
    public void A_recovery_moves_uncertain_zxids_and_ends_the_sessions_that_may_have_seen_them()
    {
        var (other, idle) = (Attach().Session!, Attach().Session!);
        var certain = Run(Call.Create("/certain")).Zxid;
        var token = Run(Call.Create("/lock", CreateMode.Ephemeral)).Zxid;
        var uncertain = Attach().Session!;

        _state.MoveNumbers(certain, 1000);

        Assert.Equal(certain, _state.Nodes.Find("/certain"u8)!.Czxid);
        Assert.Equal(token + 1000, _state.Nodes.Find("/lock"u8)!.Czxid);
        Assert.Equal(token + 1000, _state.Nodes.Find("/"u8)!.Pzxid);
        Assert.Equal(CommandResult.Expired, Attach(other.Id, seen: token).Result);
        Assert.Equal(CommandResult.Expired, Attach(uncertain.Id).Result);
        Assert.Equal(CommandResult.Done, Attach(idle.Id, seen: certain).Result);
        Assert.Equal(CommandResult.Done, Attach(idle.Id, seen: _state.Zxids.Last).Result);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public void A_small_jump_also_ends_a_session_that_has_seen_a_lost_write(ulong skippedSlots)
    {
        var saved = Run(Call.Create("/lock", CreateMode.Ephemeral)).Zxid;
        _slot += skippedSlots;
        for (var leaders = 0; leaders < 20; leaders++, _slot += 3)
        {
            Apply(TreeCommands.Keeper(s_first));
        }
        Assert.Equal(CommandResult.Expired, Attach(_session.Id, seen: saved + 500).Result);
        Assert.Null(_state.Nodes.Find("/lock"u8));
    }

    [Fact]
    public void Slots_without_a_command_end_no_session()
    {
        _slot += 1000;
        Apply(TreeCommands.Keeper(s_first));
        Assert.Equal(CommandResult.Done, Attach(_session.Id, seen: _state.Zxids.Last).Result);
    }

    [Fact]
    public void A_short_request_cannot_expand_into_many_megabytes_of_ACLs()
    {
        _identities = Call.FrameOf("digest", $"{new string('u', 4000)}:hash")[Frames.LengthBytes..];
        Assert.Equal(ErrorCode.InvalidAcl, Run(Call.Create("/a", acl: Logins(1000))).Error);
        Call[] pair = [Call.Create("/a", acl: Logins(15)), Call.Delete("/a")];
        Assert.True(Succeeds(10));
        Assert.False(Succeeds(2000)); // Each deleted node is kept for the undo.
        Assert.True(Succeeds(10));

        static Ace[] Logins(int count) => [.. Enumerable.Range(1, count).Select(each => new Ace(each, "auth", ""))];

        bool Succeeds(int pairs) => (OpCode)new JuteReader(
            Run(Call.Multi([.. Enumerable.Repeat(pair, pairs).SelectMany(each => each)])).Body).Int() != OpCode.Error;
    }

    [Claim("26")]
    [Fact]
    public void A_sweep_deletes_only_emptied_containers_and_childless_nodes_after_their_TTL()
    {
        Call[] calls =
        [
            Call.Create("/unused", CreateMode.Container), Call.Create("/emptied", CreateMode.Container),
            Call.Create("/emptied/child"), Call.Delete("/emptied/child"), Call.CreateTtl("/short", 10),
            Call.CreateTtl("/long", 11), Call.CreateTtl("/parent", 1), Call.Create("/parent/child"),
        ];
        Assert.All(calls, call => Assert.Equal(ErrorCode.Ok, Run(call).Error));
        Apply(TreeCommands.Sweep(time: 1011));
        Assert.Equal(
            ["/long", "/parent", "/unused", "/zookeeper"],
            TreeListing.Of(_state, "/", "", 10, isRoot: false)!.Select(static node => node.Path));
    }

    [Claim("28")]
    [Fact]
    public void A_full_tree_refuses_only_what_lets_it_grow()
    {
        Run(Call.Create("/a", data: "four"));
        _bytesMax = _state.Bytes;
        Assert.Equal(ErrorCode.QuotaExceeded, Run(Call.Create("/b")).Error);
        Assert.Equal(ErrorCode.QuotaExceeded, Run(Call.Set("/a", "three")).Error);
        Assert.Equal(ErrorCode.Ok, Run(Call.Set("/a", "five")).Error);
        Assert.Equal(ErrorCode.Ok, Run(Call.Delete("/a")).Error);
        Assert.Equal(ErrorCode.Ok, Run(Call.Create("/b")).Error);
    }

    [Fact]
    public void A_listing_hides_what_ACLs_protect_unless_the_caller_is_root()
    {
        Run(Call.Create("/secret", data: "text", acl: [new(4, "world", "anyone")]));
        Run(Call.Create("/secret/child"));
        Assert.Null(TreeListing.Of(_state, "/s", "", 10, isRoot: false)!.Single().Start);
        Assert.Empty(TreeListing.Of(_state, "/secret/", "", 10, isRoot: false)!);
        Assert.Equal("text"u8, TreeListing.Of(_state, "/s", "", 10, isRoot: true)!.Single().Start!.Value.Span);
    }

    [Fact]
    public void A_snapshot_has_the_state_of_its_opening_while_commands_continue()
    {
        var random = new Random(1);
        Churn(random, 2000);
        var (sum, bytes, count, cursor) = (_state.EffectSum, _state.Bytes, _state.Nodes.Count, _state.OpenSnapshot());
        var builder = _state.BuildFromSnapshot(_state.FormatVersion)!;
        for (var hasMore = true; hasMore; Churn(random, 20))
        {
            var slice = new ByteWriter();
            hasMore = cursor.WriteSlice(slice, 200);
            Assert.Null(builder.Take(slice.Memory));
        }
        var built = (TreeState)builder.Finish()!;
        Assert.Equal((sum, bytes, cursor.Written), (built.EffectSum, built.Bytes, builder.Taken));
        Assert.Equal(count - 1, built.Nodes.DescendantsOf(built.Nodes.Find("/"u8)!));
        Assert.Null(_state.BuildFromSnapshot(2));
    }

    [Fact]
    public void No_damaged_snapshot_throws_or_keeps_its_checksum()
    {
        Churn(new Random(2), 30);
        var whole = new ByteWriter();
        _state.OpenSnapshot().WriteSlice(whole, int.MaxValue);
        for (var at = 0; at < whole.Length; at++)
        {
            var damaged = whole.Span.ToArray();
            damaged[at] ^= 1;
            var builder = _state.BuildFromSnapshot(_state.FormatVersion)!;
            Assert.NotEqual(_state.EffectSum, builder.Take(damaged) is null ? builder.Finish()?.EffectSum : null);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void No_damaged_command_throws_or_breaks_the_tree()
    {
        var random = new Random(3);
        for (var round = 0; round < 20_000; round++)
        {
            var session = _state.Sessions.All.FirstOrDefault() ?? Attach().Session!;
            var command =
                Writes(session, session.Sequence + 1, Call.Multi(CallOf(random), CallOf(random)), CallOf(random));
            command[random.Next(command.Length)] = (byte)(random.Next(2) == 0 ? random.Next(8) : random.Next(256));
            Apply(command[..^(random.Next(10) == 0 ? random.Next(command.Length) : 0)]);
        }
        var (whole, builder) = (new ByteWriter(), _state.BuildFromSnapshot(_state.FormatVersion)!);
        _state.OpenSnapshot().WriteSlice(whole, int.MaxValue);
        Assert.Null(builder.Take(whole.Memory));
        Assert.Equal(_state.EffectSum, builder.Finish()!.EffectSum);
    }

    /// <summary>Logs and snapshots on disk depend on these bytes.</summary>
    [Fact]
    public void The_formats_do_not_change()
    {
        var command = Writes(_session, 1, Call.Create("/e", CreateMode.Ephemeral, "data"), Call.CreateTtl("/t", 5));
        Apply(command);
        Apply(TreeCommands.Keeper(s_first));
        Apply(TreeCommands.Verdicts(s_first, [(_session, Verdict.Silent)]));
        var snapshot = new ByteWriter();
        _state.OpenSnapshot().WriteSlice(snapshot, int.MaxValue);
        Assert.Equal(
            "54a4cecb 1d9b9285 2de824d48ddc94eb",
            $"{Crc32C.Of(command):x} {Crc32C.Of(snapshot.Span):x} {_state.EffectSum:x}");
    }

    private static Call CallOf(Random random)
    {
        var path = string.Concat(Enumerable.Range(0, random.Next(1, 4)).Select(_ => $"/{random.Next(5)}"));
        return random.Next(6) switch
        {
            0 => Call.Delete(path),
            1 => Call.Set(path, random.Next(3) == 0 ? null : $"{random.Next()}"),
            2 => Call.CreateTtl(path, 5),
            3 => Call.Create(path, acl: [.. Ace.Open, new(1, "ip", "10.0.0.0/8")]),
            _ => Call.Create(path, (CreateMode)random.Next(5)),
        };
    }

    private void Churn(Random random, int calls)
    {
        for (; calls > 0; calls--)
        {
            Run(Call.Multi(CallOf(random), CallOf(random)));
            Run(CallOf(random));
        }
    }

    private TreeOutcome Apply(byte[] command) => (TreeOutcome)_state.Apply(new Slot(++_slot), command, true)!;

    private TreeOutcome Attach(long session = 0, long seen = 0) =>
        Apply(TreeCommands.Handshake(new Handshake(seen, 4000, session, s_password, true)));

    private Reply Run(Call call) => Reply.Read(
        Apply(Writes(_session, _state.Sessions.Find(_session.Id)!.Sequence + 1, call)).Replies.Span[sizeof(int)..]);

    private byte[] Writes(Session session, long sequence, params Call[] calls)
    {
        var command = new ByteWriter(256);
        TreeCommands.BeginWrites(
            command, CommandKind.Writes, session, sequence, new(_identities, isRoot: false), time: 1000, _bytesMax);
        return [.. command.Span, .. calls.SelectMany(static call => call.ToFrame(1))];
    }
}
