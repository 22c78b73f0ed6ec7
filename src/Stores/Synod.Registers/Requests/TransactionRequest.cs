namespace Synod.Registers.Requests;

/// <summary>
/// Uses several registers at one moment. Either all its writes happen or none, and no other request sees a part of
/// them. Submit it only while <see cref="IRegisterNode.AllowsTransactions"/>.
/// </summary>
internal abstract class TransactionRequest : RegisterRequest
{
    private protected TransactionRequest(IReadOnlyList<ReadOnlyMemory<byte>> keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        ArgumentOutOfRangeException.ThrowIfZero(keys.Count);
        var order = Order = [.. Enumerable.Range(0, keys.Count)];
        Array.Sort(order, (left, right) => keys[left].Span.SequenceCompareTo(keys[right].Span));
        for (var i = 0; i < order.Length; i++)
        {
            if (i > 0 && keys[order[i]].Span.SequenceEqual(keys[order[i - 1]].Span))
            {
                throw new ArgumentException("A key is named twice.", nameof(keys));
            }
            KeyBytes += keys[order[i]].Length + sizeof(uint);
        }
        Keys = keys;
    }

    /// <summary>The keys: at least one, all different, in any order. They must not change.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Keys { get; }

    /// <summary>
    /// Whether it waits for other transactions. Otherwise it fails with <see cref="RegisterFailure.TooManyRequests"/>
    /// if one of them holds a register.
    /// </summary>
    public bool Waits { get; init; } = true;

    /// <summary>The indexes of the keys, in the order of their bytes.</summary>
    internal int[] Order { get; }

    /// <summary>The bytes of the keys in a commit record.</summary>
    internal long KeyBytes { get; }

    /// <summary>Whether it has committed, and its writes still hold registers. It is set before the answer.</summary>
    internal bool IsApplying { get; set; }

    /// <summary>How long its caller has queued it. That time counts for its place among the waiting requests.</summary>
    internal TimeSpan Waited { get; set; }

    /// <summary>Called on the thread of the answer when <see cref="IsApplying"/> has become false again.</summary>
    internal virtual void Applied()
    {
    }
}

/// <summary>
/// Changes several registers together, each with a change for the node's <see cref="IChangeFunction"/>.
/// </summary>
/// <param name="keys">See <see cref="TransactionRequest.Keys"/>.</param>
/// <param name="changes">One change for each key; they must not change after this call.</param>
internal abstract class ChangesRequest(
    IReadOnlyList<ReadOnlyMemory<byte>> keys, IReadOnlyList<ReadOnlyMemory<byte>> changes) : TransactionRequest(keys)
{
    /// <summary>The changes, in the order of the keys.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Changes { get; } =
        changes.Count == keys.Count
            ? changes : throw new ArgumentException("Each key needs a change.", nameof(changes));

    /// <summary>
    /// Whether the transaction may commit with this outcome of one change. It runs on a thread of the node, and must
    /// not throw.
    /// </summary>
    public virtual bool Accepts(ReadOnlySpan<byte> outcome) => true;

    /// <summary>Called with the outcomes, in the order of the keys.</summary>
    /// <param name="outcomes">The outcomes.</param>
    /// <param name="hasCommitted">
    /// False if one of them was not accepted. Then nothing was changed, and the outcomes may be from different moments.
    /// </param>
    public abstract void Done(IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted);

    /// <summary>The length of the value that a short change creates, or 0. It limits the open steps.</summary>
    internal virtual int LengthCreatedBy(ReadOnlySpan<byte> change) => 0;

    /// <summary>Whether a change computes so long that no further step may begin before its end.</summary>
    internal virtual bool IsHeavy(ReadOnlySpan<byte> change) => false;
}

/// <summary>Computes the next states of several registers from all their present states.</summary>
/// <param name="keys">See <see cref="TransactionRequest.Keys"/>.</param>
internal abstract class ComputeRequest(IReadOnlyList<ReadOnlyMemory<byte>> keys) : TransactionRequest(keys)
{
    /// <summary>Whether it never writes. Then it needs no disk, unless its registers change all the time.</summary>
    public virtual bool IsReadOnly => false;

    /// <summary>See <see cref="ReadRequest.ReadsTimeToLive"/>.</summary>
    public virtual bool ReadsTimeToLive => true;

    /// <summary>
    /// Computes the writes on a thread of the node, so it must end soon. The node can call it several times; only the
    /// last call before <see cref="Done"/> counts. The memory of the states does not change.
    /// </summary>
    /// <param name="states">The states, in the order of the keys.</param>
    /// <returns>A result for each key, whose outcome is ignored; null to write nothing.</returns>
    public abstract IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states);

    /// <summary>Called when the last computation has taken effect.</summary>
    public abstract void Done();

    /// <summary>
    /// Whether another thread works on these states. The node keeps the registers and asks again, and calls
    /// <see cref="Compute"/> afterwards. Each attempt passes one list. It must not throw.
    /// </summary>
    internal virtual bool IsComputing(IReadOnlyList<RegisterView> states) => false;
}
