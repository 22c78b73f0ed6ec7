using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Engine.Core;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>What a follower sends to its leader, and when it gives up.</summary>
public sealed class CommandSenderTests
{
    private const ulong Session = 4;
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly ScriptedLog _log = new();
    private readonly ApplyBatch _batch = new();
    private readonly SessionBoard _board;
    private readonly CommandSender _sender;

    public CommandSenderTests()
    {
        _board = new SessionBoard(_log.Options) { Nonce = 1, Session = Session };
        _sender = new CommandSender(_log.Options, _log.Host, _board, new SplitMix64(1), default);
        Pass(Step);
    }

    private List<CommandEnvelope> Sent => _log.Output.Forwards.ConvertAll(static forward =>
        CommandEnvelope.TryRead(forward.Command.Span, out var envelope, out _) ? envelope : default);

    /// <summary>A late copy of an earlier opening must not pass for the new session.</summary>
    [Fact]
    public void Each_superseded_session_is_opened_again_with_a_new_nonce()
    {
        for (var session = Session + 1; session <= Session + 4; session++)
        {
            _board.Session = 0;
            Pass(_log.Options.ForwardRetry);
            _board.Session = session;
            Pass(Step);
        }

        Assert.All(Sent, static sent => Assert.Equal(EnvelopeKind.OpenSession, sent.Kind));
        Assert.Equal(4, Sent.Select(static sent => sent.Sequence).Except([0UL, 1UL]).Count());
    }

    [Fact]
    public void A_lost_opening_is_repeated_with_the_same_nonce()
    {
        _board.Session = 0;

        Pass(_log.Options.ForwardRetry * 1.5);

        Assert.Equal([Sent[0], Sent[0]], Sent);
    }

    [Fact]
    public void A_node_whose_state_machine_is_behind_repeats_no_command_but_opens_its_session()
    {
        Add(bytes: 1);
        _sender.IsHeld = true;
        Pass(_log.Options.ForwardRetry * 2);
        Assert.Single(Sent);

        _board.Session = 0;
        Pass(Step);

        Assert.Equal([EnvelopeKind.Command, EnvelopeKind.OpenSession], Sent.Select(static sent => sent.Kind));
    }

    [Fact]
    public void A_long_command_gets_more_time_before_it_is_repeated()
    {
        var bytes = _log.Options.Replica.BytesPerRetransmitInterval;
        var patience = _log.Options.ForwardRetry + _log.Options.Replica.ExtraTimeFor(bytes);
        Add(bytes);

        Pass(patience - Step);
        Assert.Single(Sent);
        Pass(Step * 2);

        Assert.Equal([Sent[0], Sent[0]], Sent);
    }

    [Fact]
    public void A_new_leader_gets_the_unanswered_commands_at_once_with_their_numbers()
    {
        Add(bytes: 1);
        Add(bytes: 1);
        Add(bytes: 1);
        _board.AnsweredBelow = 2;
        Pass(Step);

        _log.Follow(ScriptedLog.Third, round: 6);
        _sender.LeaderChanged(_log.Now);

        Assert.Equal([1UL, 2, 3, 2, 3], Sent.Select(static sent => sent.Sequence));
    }

    [Fact]
    public void A_sent_command_ends_with_an_unknown_outcome_and_a_waiting_one_as_not_done()
    {
        Add(bytes: 1);
        _sender.IsHeld = true;
        var waiting = Add(bytes: 100);

        Pass(Step * 7);
        Assert.Equal(0, _sender.GivenUp);
        Pass(Step * 3);
        Assert.Equal(Failure.TooManyRequests, waiting.Ended.Failure);
        Pass(_log.Options.RequestTimeout - (Step * 11));
        Assert.Equal(1, _sender.GivenUp);
        Pass(Step * 2);

        Assert.Equal([new Expiry(Session, 1, Failure.TimedOut)], _batch.Expiries);
        Assert.Equal((Failure.TooManyRequests, 2, 0), (waiting.Ended.Failure, _sender.GivenUp, _sender.Bytes));
    }

    [Fact]
    public void A_command_waits_its_whole_time_for_a_leader()
    {
        _board.Session = 0;
        Pass(Step);
        var waiting = Add(bytes: 1);

        Pass(_log.Options.RequestTimeout - Step);
        Assert.Null(waiting.Ended.Failure);
        Pass(Step * 2);

        Assert.Equal(Failure.NoLeader, waiting.Ended.Failure);
    }

    [Fact]
    public void A_command_that_no_leader_would_take_fails_at_once()
    {
        var longest = _log.Host.CommandBytesMax - CommandEnvelope.Length;

        Assert.Equal(Failure.LimitExceeded, Add(longest + 1).Ended.Failure);
        Assert.Null(Add(longest).Ended.Failure);
        Assert.Equal((1, 1), (Sent.Count, _sender.Count));
    }

    [Fact]
    public void Commands_without_a_session_wait_in_their_order_and_a_stop_fails_them()
    {
        _board.Session = 0;
        Pass(Step);
        var (first, second) = (Add(bytes: 1), Add(bytes: 2));
        Assert.Equal((3, _log.Now + Step), (_sender.Bytes, _sender.Next(_log.Now)));
        _board.Session = Session + 1;
        Pass(Step);
        Assert.Equal([first, second], _batch.Registrations.Select(static each => each.Request));

        _sender.IsHeld = true;
        var third = Add(bytes: 3);
        _sender.Stop();

        Assert.Equal((Failure.NotServing, 2), (third.Ended.Failure, _sender.Count));
    }

    [Fact]
    public void One_turn_repeats_a_limited_number_of_commands()
    {
        const int Commands = 600;
        for (var i = 0; i < Commands; i++)
        {
            Add(bytes: 1);
        }

        Pass(_log.Options.ForwardRetry);
        Assert.InRange(Sent.Count, Commands + 1, (2 * Commands) - 1);
        Pass(Step);

        Assert.Equal(2 * Commands, Sent.Count);
    }

    [Fact]
    public void All_commands_whose_time_is_over_end_in_one_turn()
    {
        Add(bytes: 1);
        Add(bytes: 1);
        Pass(Step * 5);
        Add(bytes: 1);

        Pass(_log.Options.RequestTimeout - (Step * 5));

        Assert.Equal([1UL, 2], _batch.Expiries.Select(static expiry => expiry.Sequence));
    }

    private RecordedWrite Add(int bytes)
    {
        var write = new RecordedWrite(new byte[bytes]);
        _sender.Add(write, _log.Now, _batch);
        return write;
    }

    private void Pass(TimeSpan time)
    {
        for (var end = _log.Now + time; _log.Now < end;)
        {
            _log.Now += Step;
            _log.Follow(ScriptedLog.Second);
            _sender.Turn(_log.Now, _batch);
        }
    }
}
