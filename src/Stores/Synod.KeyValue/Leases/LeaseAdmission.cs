using Synod.Contracts;
using Synod.Engine.Requests;

namespace Synod.KeyValue.Leases;

/// <summary>
/// Keeps leases small enough for a short end, on a node that refuses long writes. It counts the keys of this node's
/// open writes, because a client could otherwise exceed the limit with one burst. Any thread may use it.
/// </summary>
internal sealed class LeaseAdmission
{
    /// <summary>The most keys of a lease, by <see cref="Apply.WriteWork.WeightOf"/>. They end in 100 ms.</summary>
    public const int WeightMax = 75_000;

    /// <summary>A put on a lighter lease needs no look into the store, unless very many are open.</summary>
    public const int LargeWeight = 50_000;

    /// <summary>Leases share these counters. That can only make a count too high while writes are open.</summary>
    private readonly int[] _open = new int[4093];

    /// <summary>Returns the request to propose, or null if its keys and those of open writes might not fit.</summary>
    /// <param name="write">The write.</param>
    /// <param name="attached">See <see cref="Apply.WriteWork.Attached"/>.</param>
    /// <param name="weightOf">An upper bound for the present weight of a lease.</param>
    public CommandRequest? TryAdmit(
        CommandRequest write, SortedDictionary<long, int>? attached, Func<long, int> weightOf)
    {
        if (attached is null)
        {
            return write;
        }
        var fits = true;
        foreach (var (lease, weight) in attached)
        {
            // In this order, a write that ends meanwhile is in at least one of the two numbers.
            fits &= weight == 0 || Interlocked.Add(ref OpenOf(lease), weight) + weightOf(lease) <= WeightMax;
        }
        if (fits)
        {
            return new OpenWrite(this, write, attached) { Caller = write.Caller, Client = write.Client };
        }
        Release(attached);
        return null;
    }

    private ref int OpenOf(long lease) => ref _open[(ulong)lease % (ulong)_open.Length];

    private void Release(SortedDictionary<long, int> attached)
    {
        foreach (var (lease, weight) in attached)
        {
            Interlocked.Add(ref OpenOf(lease), -weight);
        }
    }

    private sealed class OpenWrite(LeaseAdmission owner, CommandRequest write, SortedDictionary<long, int> attached)
        : CommandRequest(write.Command)
    {
        private bool _isReleased;

        public override void Applied(Outcome outcome, IStateMachine state)
        {
            Release();
            write.Applied(outcome, state);
        }

        public override void Fail(Failure failure)
        {
            Release();
            write.Fail(failure);
        }

        internal override void BeforeApply(IStateMachine state) => write.BeforeApply(state);

        /// <summary>The node also calls <see cref="Fail"/> if <see cref="Applied"/> throws.</summary>
        private void Release()
        {
            if (!_isReleased)
            {
                _isReleased = true;
                owner.Release(attached);
            }
        }
    }
}
