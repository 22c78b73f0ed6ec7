using Synod.Engine.LeaderQueries;
using Synod.KeyValue.Leases;
using Synod.Paxos;
using Synod.Simulation.Nodes;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Judges;

/// <summary>
/// The age of the answer to a renewal covers the time since it was sent. A lower age promises too much time, but
/// <see cref="LeaseJudge"/> sees that only if no further renewal reaches the leader.
/// </summary>
internal sealed class AnswerAgeJudge(Verdicts verdicts, World world)
{
    /// <summary>A client sees no number of its answer, so the last one with the same revision counts.</summary>
    private readonly Dictionary<(NodeId Asker, long Revision), Instant> _sentAt = [];

    /// <summary>These lives can have answered their own questions, without a packet.</summary>
    private readonly HashSet<Life> _leaders = [];

    public void Leads(Life life) => _leaders.Add(life);

    public void Sent(ReadOnlyMemory<byte> packet)
    {
        if (world.Options.StateMachine is null
            && LeaderQueryPacket.TryRead(packet, world.ClusterId, out var id, out var isReply, out var answer)
            && isReply && LeaseMessages.TryReadAnswers(answer, out var revision, out _))
        {
            _sentAt[(id.Asker, revision)] = world.Scheduler.Now;
        }
    }

    public void Answered(Life life, long revision, TimeSpan age)
    {
        if (_leaders.Contains(life) || !_sentAt.TryGetValue((life.Machine.Id, revision), out var sentAt))
        {
            return;
        }
        // The clock can have stopped while the process was paused.
        var since = sentAt > life.ReadySince ? sentAt : life.ReadySince;
        var least = life.Clock.Read(world.Scheduler.Now) - life.Clock.Read(since);
        if (age < least)
        {
            verdicts.Add("leases", $"{life.Name} gives the age {age} to an answer that was sent {least} ago");
        }
    }
}
