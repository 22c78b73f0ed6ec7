namespace Synod.Contracts.Typed;

/// <summary>A row that lacks a property with a varying default.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Format">The format of its table.</param>
/// <param name="Json">What the command has read.</param>
/// <param name="Bytes">The room that it needs in a transaction.</param>
internal sealed record IncompleteRow(RowKey Key, RowFormat Format, byte[] Json, long Bytes);

/// <summary>Ends a run of a command that needs a <see cref="RowCompletion"/>. No caller gets it.</summary>
internal sealed class IncompleteRowsException(List<IncompleteRow> rows)
    : InvalidOperationException("The defaults of the rows that the command reads do not fit into its transaction.")
{
    public List<IncompleteRow> Rows => rows;
}

/// <summary>Stores the varying defaults of some rows that a command has read, before that command runs again.</summary>
/// <param name="command">The command.</param>
/// <param name="rows">All its incomplete rows.</param>
/// <param name="start">The first row of this transaction.</param>
internal sealed class RowCompletion(IWork command, List<IncompleteRow> rows, int start = 0) : IWork
{
    /// <summary>Leaves room in a transaction for names of enums and for older formats.</summary>
    public const int BytesMax = TransactionBuilder.WritesBytesMax * 3 / 4;

    /// <summary>With many more keys, the transaction would depend on the whole state.</summary>
    private const int RowsMax = 1024;

    public string Name => command.Name;

    /// <summary>The completion of the further rows, or else the command.</summary>
    public IWork Next => End() is var end && end < rows.Count ? new RowCompletion(command, rows, end) : command;

    public object? Run(TypedStateMachine machine, UnitOfWork work)
    {
        foreach (var (key, format, json, _) in rows[start..End()])
        {
            // A changed row can have any size. If it is still incomplete, the next run of the command finds it.
            if (json.AsSpan().SequenceEqual(work.Find(key)?.Json) && work.TryGet<object>(key, format, out var value))
            {
                work.Set(key, value, format);
            }
        }
        return null;
    }

    private int End()
    {
        var end = start + 1;
        var bytes = rows[start].Bytes;
        while (end < Math.Min(rows.Count, start + RowsMax) && bytes + rows[end].Bytes <= BytesMax)
        {
            bytes += rows[end].Bytes;
            end++;
        }
        return end;
    }
}
