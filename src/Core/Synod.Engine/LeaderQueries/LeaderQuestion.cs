using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.LeaderQueries;

/// <summary>Identifies one attempt to ask a question.</summary>
/// <param name="Asker">The node whose client waits.</param>
/// <param name="Number">The asker's number for the question.</param>
/// <param name="Attempt">
/// The number of the attempt, from 1. The age of an answer is measured from the attempt that it answers.
/// </param>
internal readonly record struct LeaderQuestionId(NodeId Asker, ulong Number, uint Attempt);

/// <summary>The leader's answer.</summary>
internal sealed record LeaderReply(LeaderQuestionId Id, ReadOnlyMemory<byte> Answer);

/// <summary>
/// A question that has reached the leader. It is a linearizable read, so it is answered only after a quorum has
/// confirmed the leader's ballot in a round that began after the question came.
/// </summary>
/// <param name="service">Answers the question.</param>
/// <param name="leadership">Shows whether this node still leads.</param>
/// <param name="id">Identifies the question.</param>
/// <param name="via">The node that sent the question here; it gets the answer.</param>
/// <param name="leader">The ballot under which this node led when the question came.</param>
/// <param name="question">The bytes of the question.</param>
internal sealed class LeaderQuestion(
    StateMachineService service, LeadershipState leadership, LeaderQuestionId id, NodeId via, Ballot leader,
    ReadOnlyMemory<byte> question)
    : QueryRequest(linearizable: true)
{
    private PauseService? _pause;

    /// <summary>Lets the service of a pause give the answer, if it admits the question.</summary>
    public bool TryUse(PauseService pause) => (_pause = pause.Admits(question) ? pause : null) is not null;

    public override void Run(IStateMachine state)
    {
        if (leader == leadership.Leader) // Otherwise the asker learns of the new leader and asks there.
        {
            var answer = _pause is null ? service.Answer(question) : _pause.Answer(question);
            // The exception fails only this question. A peer would close the connection after a longer answer.
            ArgumentOutOfRangeException.ThrowIfGreaterThan(answer.Length, LeaderQuery.BytesMax);
            leadership.Replies.TryPost((via, new LeaderReply(id, answer)));
        }
    }

    /// <summary>No answer is sent: the asker sends its question again, or gives up.</summary>
    public override void Fail(Failure failure)
    {
    }
}
