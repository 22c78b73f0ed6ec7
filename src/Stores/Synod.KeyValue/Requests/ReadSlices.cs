using Synod.Contracts;
using Synod.Engine.Requests;

namespace Synod.KeyValue.Requests;

/// <summary>
/// Gives paused reads their next slices, so that commands and other reads run between two slices. Reads in key order
/// take turns. Sorted reads finish one after the other, because each needs memory for all its results.
/// </summary>
/// <param name="submit">Runs a read in the next turn of the apply actor.</param>
internal sealed class ReadSlices(Action<QueryRequest> submit)
{
    /// <summary>The open calls of the APIs limit both lengths.</summary>
    private readonly LinkedList<ReadRequest> _walks = [];
    private readonly LinkedList<ReadRequest> _sorts = [];
    private long _stepsAtTurn;

    /// <summary>The steps for the first slice of a read. The new reads of a turn share one slice.</summary>
    public long FirstSteps(OrderedStore store)
    {
        var (most, least, _) = store.Slices;
        return _sorts.Count > 0 ? least : Math.Clamp(most - (store.Steps - _stepsAtTurn), least, most);
    }

    /// <summary>Runs the read again in a later turn.</summary>
    public void Pause(ReadRequest read, bool isSorting, bool wasResumed)
    {
        var queue = isSorting ? _sorts : _walks;
        _ = isSorting && wasResumed ? queue.AddFirst(read) : queue.AddLast(read);
    }

    public void Turn(OrderedStore store)
    {
        _stepsAtTurn = store.Steps;
        Resume(_walks);
        Resume(_sorts);
    }

    public void Stop(Failure failure)
    {
        foreach (var read in _walks.Concat(_sorts))
        {
            read.Fail(failure);
        }
        _walks.Clear();
        _sorts.Clear();
    }

    private void Resume(LinkedList<ReadRequest> queue)
    {
        if (queue.First is { Value: var read })
        {
            queue.RemoveFirst();
            submit(new Slice(read));
        }
    }

    /// <summary>The read has its revision already, so it needs no further confirmation of the leader.</summary>
    private sealed class Slice(ReadRequest read) : QueryRequest(linearizable: false)
    {
        public override void Run(IStateMachine state) => read.Run(state);

        public override void Fail(Failure failure) => read.Fail(failure);
    }
}
