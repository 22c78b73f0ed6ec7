using Synod.Paxos;
using Synod.Registers.Copies;

namespace Synod.Registers.Requests;

/// <summary>
/// One request of a client. Exactly one of its end methods is called, once. An end method runs on a thread of the node,
/// so it must be short and must not block or throw.
/// </summary>
internal abstract class RegisterRequest
{
    /// <summary>Whether a client made the request, so that the limits on clients include it.</summary>
    internal virtual bool IsOfClient => !IsOfTransaction;

    /// <summary>Whether the request is a part of a transaction or of its recovery.</summary>
    internal virtual bool IsOfTransaction => false;

    /// <summary>Whether it only writes a register again, for a catch-up or a rescan.</summary>
    internal virtual bool IsRepair => false;

    /// <summary>Whether the request continues under the next configuration.</summary>
    internal bool IsParked => IsOfClient || IsOfTransaction;

    /// <summary>When the request times out; null if its time begins when the node takes it.</summary>
    internal Instant? Deadline { get; set; }

    /// <summary>Shortens <see cref="RegisterOptions.RequestTimeout"/>, unless the request is large.</summary>
    internal TimeSpan Patience { get; set; } = TimeSpan.MaxValue;

    /// <summary>When this node has first taken the request, or its transaction. The older request goes first.</summary>
    internal Instant? Arrival { get; set; }

    /// <summary>The last transaction for which the request has waited, or null.</summary>
    internal Ballot? AwaitedTransaction { get; set; }

    /// <summary>When this node has first found that transaction.</summary>
    internal Instant AwaitsSince { get; set; }

    /// <summary>Called when the request ends without a result.</summary>
    public abstract void Fail(RegisterFailure failure);
}

/// <summary>Changes one register.</summary>
/// <param name="key">The key; must not change after this call.</param>
/// <param name="change">The change, for the node's <see cref="IChangeFunction"/>; must not change after this
/// call.</param>
internal abstract class ChangeRequest(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> change) : RegisterRequest
{
    /// <summary>The key.</summary>
    public ReadOnlyMemory<byte> Key { get; } = key;

    /// <summary>The change.</summary>
    public ReadOnlyMemory<byte> Change { get; } = change;

    /// <summary>
    /// Whether this node applies the change above <see cref="RegisterNode.BytesMax"/>. It is for a few small registers
    /// that the host needs in a full store. A node to which the change is forwarded can still refuse it.
    /// </summary>
    public bool IgnoresMemoryLimit { get; init; }

    /// <summary>See <see cref="ChangesRequest.LengthCreatedBy"/>.</summary>
    internal virtual int CreatedBytes => 0;

    /// <summary>The window of the changes that its client has started together, or null.</summary>
    internal virtual ChangeWindow? Window => null;

    /// <summary>Called when the change was applied, or when it had nothing to change.</summary>
    /// <param name="outcome">The outcome that the change function gave.</param>
    public abstract void Done(ReadOnlyMemory<byte> outcome);
}

/// <summary>Reads one register. The result includes every change that was acknowledged before the read began.</summary>
/// <param name="key">The key; must not change after this call.</param>
internal abstract class ReadRequest(ReadOnlyMemory<byte> key) : RegisterRequest
{
    /// <summary>The key.</summary>
    public ReadOnlyMemory<byte> Key { get; } = key;

    /// <summary>
    /// Whether the caller uses the length of <see cref="RegisterView.TimeToLive"/>. If not, that length can be too high,
    /// and the read needs fewer messages.
    /// </summary>
    public virtual bool ReadsTimeToLive => true;

    /// <summary>If set, the result need only include the changes from before the start of this walk.</summary>
    internal CopyWalk? Walk { get; init; }

    /// <summary>Whether the reports of a quorum were not enough, so that the read has waited for a round.</summary>
    internal bool HasQueued { get; set; }

    internal bool NeedsAge => IsParked && ReadsTimeToLive;

    /// <summary>Whether the caller uses the content, so that the read waits for a transaction's outcome.</summary>
    internal virtual bool WaitsForIntents => IsOfClient;

    /// <summary>Whether a client learns of the content. Other reads only cause a round.</summary>
    internal bool UsesContent => WaitsForIntents || IsOfTransaction;

    /// <summary>
    /// Called with the state of the register. Its memory does not change, so the request may keep it.
    /// </summary>
    /// <param name="state">The state. <see cref="RegisterView.NextVersion"/> has no meaning here.</param>
    public abstract void Done(in RegisterView state);
}

/// <summary>
/// Lists keys in ascending order of their bytes. Every key that was acknowledged before the scan began, and not deleted
/// since, is listed. Every listed key has existed at some moment of the scan.
/// </summary>
/// <param name="prefix">All keys of the result begin with it.</param>
/// <param name="from">The first possible key of the result; empty to begin with the first key.</param>
/// <param name="countMax">The most keys of the result.</param>
internal abstract class ScanRequest(ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> from, int countMax)
    : RegisterRequest
{
    /// <summary>All keys of the result begin with it.</summary>
    public ReadOnlyMemory<byte> Prefix { get; } = prefix;

    /// <summary>The first possible key of the result.</summary>
    public ReadOnlyMemory<byte> From { get; } = from;

    /// <summary>The most keys of the result.</summary>
    public int CountMax { get; } = countMax;

    /// <summary>If set, it gets the keys of the result that have a time to live on this node.</summary>
    internal List<ReadOnlyMemory<byte>>? Expiring { get; init; }

    /// <summary>If set, the node may answer from its own copy.</summary>
    internal ScanShortcut? Shortcut { get; init; }

    /// <summary>Called with the result.</summary>
    /// <param name="keys">The keys.</param>
    /// <param name="next">Where the next scan continues (<see cref="From"/>); null if there are no more keys.</param>
    public abstract void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next);

    /// <summary>Returns the first possible key after a key: the same one with a zero byte at its end.</summary>
    internal static ReadOnlyMemory<byte> Following(ReadOnlyMemory<byte> key) => (byte[])[.. key.Span, 0];
}
