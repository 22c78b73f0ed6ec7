namespace Synod.KeyValue.Commands;

/// <summary>
/// The limits that an API checks before it proposes a command. The state machine ignores them, because members can have
/// different limits and every replica must apply a command in the same way.
/// </summary>
/// <param name="RequestBytesMax">The longest command, in bytes.</param>
/// <param name="TransactionOperationsMax">
/// The most operations of a transaction: the length of its longest list, plus the operations of nested transactions.
/// </param>
internal sealed record CommandLimits(int RequestBytesMax, int TransactionOperationsMax)
{
    /// <summary>
    /// The maximum nesting depth of transactions. Commands within the limits of <see cref="Default"/> never reach it,
    /// because each level uses one of the allowed operations.
    /// </summary>
    public const int TransactionDepthMax = 130;

    /// <summary>1.5 MiB and 128 operations.</summary>
    public static CommandLimits Default { get; } = new(3 * 512 * 1024, 128);
}
