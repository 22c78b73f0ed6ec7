using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Apply;

/// <summary>A command of this node whose client waits for the outcome.</summary>
internal readonly record struct Registration(ulong Session, ulong Sequence, CommandRequest Request);

/// <summary>A command of this node for which the client no longer waits.</summary>
internal readonly record struct Expiry(ulong Session, ulong Sequence, Failure Failure);

/// <summary>Reads that can run when all slots up to the index are applied. They fail if that takes too long.</summary>
internal readonly record struct ReadBatch(Slot Index, List<QueryRequest> Reads, Instant Since)
{
    /// <summary>Ends reads in their order, and removes them. After an exception, only open ones remain.</summary>
    /// <param name="end">Ends a read, even if it throws.</param>
    /// <param name="isDue">Selects the reads; null for all.</param>
    /// <returns>The number of ended reads.</returns>
    public int End(Action<QueryRequest> end, Predicate<QueryRequest>? isDue = null)
    {
        var (kept, ended) = (0, 0);
        try
        {
            while (kept + ended < Reads.Count)
            {
                var read = Reads[kept + ended];
                if (isDue is null || isDue(read))
                {
                    ended++;
                    end(read);
                }
                else
                {
                    Reads[kept++] = read;
                }
            }
        }
        finally
        {
            Reads.RemoveRange(kept, ended);
        }
        return ended;
    }

    public int Fail(Failure failure) => End(read => read.Fail(failure));
}

/// <summary>
/// The results of one turn of the core actor. The apply actor processes them in this order: registrations, chosen
/// statements, decrees, expiries, reads. So a request is registered before its decree is applied.
/// </summary>
internal sealed class ApplyBatch
{
    /// <summary>The time at which the core posted the batch. Everything in it was requested earlier.</summary>
    public Instant PostedAt { get; set; }

    public List<Registration> Registrations { get; } = [];

    public List<LearnedDecree> Decrees { get; } = [];

    /// <summary>
    /// The leader's statements that prove the decrees to be chosen. They are written to a file before clients see any
    /// result.
    /// </summary>
    public List<Chosen> ChosenStatements { get; } = [];

    public List<Expiry> Expiries { get; } = [];

    public List<ReadBatch> Reads { get; } = [];

    /// <summary>
    /// The slot of a snapshot to install, or zero. The state of the snapshot replaces the present state after the
    /// decrees up to this slot, and before the later ones.
    /// </summary>
    public Slot Install { get; set; }

    public bool IsEmpty => Install == Slot.Zero
        && Registrations.Count + Decrees.Count + ChosenStatements.Count + Expiries.Count + Reads.Count == 0;

    /// <summary>
    /// Whether the apply actor must be woken. Registrations of the node's present session can wait for their decrees or
    /// expiries. Those of a replaced session get neither, so the apply actor must fail them.
    /// </summary>
    public bool HasWork(ulong session) =>
        Install != Slot.Zero || Decrees.Count > 0 || Expiries.Count > 0 || Reads.Count > 0
        || (Registrations is [var oldest, ..] && oldest.Session != session);

    /// <summary>
    /// Adds a statement. It replaces the previous one of the same ballot, because it covers the same slots.
    /// </summary>
    public void Add(in Chosen statement)
    {
        if (ChosenStatements.Count > 0 && ChosenStatements[^1].Ballot == statement.Ballot)
        {
            ChosenStatements.RemoveAt(ChosenStatements.Count - 1);
        }
        ChosenStatements.Add(statement);
    }

    /// <summary>Fails every request in the batch, because nothing in it will be carried out.</summary>
    public void FailAll(Failure failure)
    {
        while (Registrations.Count > 0)
        {
            var (_, _, request) = Registrations[^1];
            Registrations.RemoveAt(Registrations.Count - 1);
            request.Fail(failure);
        }
        Reads.ForEach(reads => reads.Fail(failure));
        Clear();
    }

    public void Clear()
    {
        Registrations.Clear();
        Decrees.Clear();
        ChosenStatements.Clear();
        Expiries.Clear();
        Reads.Clear();
        Install = Slot.Zero;
    }
}
