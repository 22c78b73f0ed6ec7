using Synod.Registers.Requests;
using Synod.Registers.Transactions;

namespace Synod.Registers.Reads;

/// <summary>Asks the <see cref="SnapshotExchange"/> for the states of several registers at one moment.</summary>
internal sealed class SnapshotRequest(TransactionExchange exchange, StepOwner owner, ComputeRequest client)
    : RegisterRequest
{
    public IReadOnlyList<ReadOnlyMemory<byte>> Keys => client.Keys;

    public long KeyBytes => client.KeyBytes;

    public bool ReadsTimeToLive => client.ReadsTimeToLive;

    /// <summary>In the order of the keys; null if the owner must read the registers one by one.</summary>
    public RegisterView[]? States { get; private set; }

    internal override bool IsOfTransaction => true;

    public void Done(RegisterView[]? states)
    {
        States = states;
        exchange.Ended(owner, this);
    }

    /// <summary>The single reads then find the reason again, and report it.</summary>
    public override void Fail(RegisterFailure failure) => Done(null);
}
