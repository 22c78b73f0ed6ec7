using Synod.Coordination;

namespace Synod.KeyValue.Commands;

/// <summary>
/// The commands that may use the reserve of a full store: grants of leases, puts of the keys of locks and elections,
/// and transactions with <see cref="ReserveMark"/>. The result of a command in the log never depends on this rule.
/// </summary>
internal static class ReserveCommands
{
    public const int CommandBytesMax = 16 << 10;

    public static bool Contains(ReadOnlySpan<byte> command)
    {
        var reader = new CommandReader(command);
        return command.Length <= CommandBytesMax && reader.Begin() switch
        {
            CommandKind.LeaseGrant => true,
            CommandKind.Put => IsOfQueue(reader.Put()),
            CommandKind.Txn => IsCoordination(ref reader),
            _ => command.IsEmpty, // It opens or closes the session of a client.
        };
    }

    private static bool IsCoordination(ref CommandReader reader)
    {
        var shape = reader.Txn();
        for (var index = 0; index < shape.Comparisons; index++)
        {
            if (reader.Compare() is
                { Target: ComparisonTarget.Version, Result: ComparisonResult.NotEqual, Number: ReserveMark.Version })
            {
                return true;
            }
        }
        for (var index = 0; index < shape.Success + shape.Failure; index++)
        {
            switch (reader.Kind())
            {
                case CommandKind.Range:
                    reader.Range();
                    break;
                case CommandKind.DeleteRange:
                    reader.DeleteRange();
                    break;
                case CommandKind.Put when IsOfQueue(reader.Put()):
                    break;
                default:
                    return false;
            }
        }
        return !reader.IsMalformed;
    }

    /// <summary>
    /// Whether the key is <c>NAME/LEASE</c> or <c>NAME/LEASE-NUMBER</c>. <see cref="QueueKeys.IsCandidate"/> would also
    /// admit data with a time to live whose key ends with a hash.
    /// </summary>
    private static bool IsOfQueue(in PutOperation put)
    {
        var ending = put.Key[(put.Key.LastIndexOf((byte)'/') + 1)..];
        var dash = ending.LastIndexOf((byte)'-');
        var lease = QueueKeys.LeaseOf(dash > 0 ? ending[..dash] : ending);
        return put.KeepLease ? dash > 0 && lease >= QueueKeys.ChosenLeaseMin : lease != 0 && lease == put.Lease;
    }
}
