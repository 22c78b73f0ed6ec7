using System.Buffers;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Requests;

namespace Synod.Engine.Tests;

/// <summary>
/// A turn of the apply actor takes long, because of a huge read, and takes what comes meanwhile. A lease that is
/// granted or renewed at its end has all of its time from then on, and not from the beginning of the turn.
/// </summary>
public sealed class LongApplyTurnTests
{
    private const long TtlSeconds = 5;
    private static readonly TimeSpan TurnTakes = TimeSpan.FromSeconds(0.9);
    private static readonly TimeSpan AnswerTakes = TimeSpan.FromSeconds(0.8);

    private readonly WholeNode _world = new();

    [Fact]
    public void A_renewal_late_in_a_long_turn_gives_the_full_time()
    {
        _world.Begin();
        var grant = GrantOf(7);
        _world.Node.Submit(grant);
        _world.RunUntil("the lease is granted", () => grant.Ended.Count == 1);
        _world.RunUntil("the node keeps its leases", () => Renew().State == LeaseState.Alive);

        var renewal = new RecordedRenewal(7);
        InALongTurn(renewal);
        _world.Now += AnswerTakes;
        _world.Node.CoreTurn(_world.Now);
        Assert.Equal((LeaseState.Alive, TtlSeconds), (renewal.State, renewal.Seconds));
        AssertLives(TimeSpan.FromSeconds(renewal.Seconds));
    }

    private RecordedRenewal Renew()
    {
        var renewal = new RecordedRenewal(7);
        _world.Node.Submit(renewal);
        _world.RunUntil("the renewal is answered", () => renewal.Ended.Count == 1);
        return renewal;
    }

    /// <summary>The apply actor has read its clock; the requests reach it when its turn is nearly over.</summary>
    private void InALongTurn(LeaseRequest lease)
    {
        var turnBegan = _world.Now;
        _world.Now += TurnTakes;
        _world.Node.Submit(lease);
        for (var i = 0; i < 3; i++)
        {
            _world.Node.CoreTurn(_world.Now);
            _world.Node.JournalTurn(_world.Now);
        }
        _world.Node.ApplyTurn(turnBegan);
        _world.Node.ApplyTurn(_world.Now);
    }

    private void AssertLives(TimeSpan time)
    {
        var told = _world.Now;
        _world.RunUntil("the lease is over", () => _world.Node.State.Store.LeaseCount == 0);
        Assert.True(
            _world.Now - told >= time,
            $"The holder was told {time}, and the lease was over after {_world.Now - told}.");
    }

    private static RecordedWrite GrantOf(long id)
    {
        var command = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(command);
        writer.Begin();
        writer.LeaseGrant(new LeaseGrant(id, TtlSeconds));
        return new RecordedWrite(command.WrittenSpan.ToArray());
    }
}
