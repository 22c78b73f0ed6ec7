namespace Synod.Contracts.Typed;

/// <summary>Tries a version on all rows before its <see cref="Admission"/>, because upgrades are code.</summary>
internal sealed class RowTrial
{
    /// <summary>A registration runs again after a conflict, and must then be quick.</summary>
    private ulong _triedUpTo;

    /// <param name="work">Has the types.</param>
    /// <param name="rows">The state with the records of the admission.</param>
    /// <param name="isNew">Whether it is the newest version, which must know every property.</param>
    /// <returns>The first problem, or null.</returns>
    public string? Run(UnitOfWork work, Rows rows, bool isNew)
    {
        var codec = new ContractCodec(rows, work.Json);
        try
        {
            foreach (var format in work.Schema.Formats.Where(static each => each.Table != RowKey.Answers))
            {
                var untried = rows.Of(format.Table).WrittenAfter(_triedUpTo);
                foreach (var (name, row) in untried.Where(entry => (format.Part ?? entry.Key) == entry.Key))
                {
                    Try(new(format.Table, name), row, format);
                }
            }
            Array.ForEach(work.Schema.Indexes, index => RequireUnchangedValues(index, rows));
        }
        catch (StateFormatException e)
        {
            return e.Message;
        }
        _triedUpTo = rows.Revision;
        return null;

        void Try(RowKey key, Row row, RowFormat format)
        {
            if (format.Id?.Invoke() is { } id && id.IdOf(key.Key) is null)
            {
                throw id.Refusal(key);
            }
            var rules = codec.RulesOf(format);
            var json = codec.JsonOf(key, row, format);
            var value = work.Json.Read(json, format.Type, key);
            if (isNew)
            {
                RefuseUnknown(key, json, rules);
            }
            if (format.Upgrades.Skip((int)rules.Written).Any(static each => RowUpgrade.ShapeOf(each).IsFunction))
            {
                codec.Write(key, format, work.Json.Write(value, format.Type));
            }
        }
    }

    private static void RefuseUnknown(RowKey key, byte[] json, TableRules rules)
    {
        foreach (var each in rules.IsComplete(json) ? [] : rules.Own.Layout.ObjectsIn(RowText.Parse(json)))
        {
            if (each.UnknownNames.Find(static name => !PropertyRemoval.IsHidden(name)) is { } unknown)
            {
                throw ContractCodec.Unreadable(key, new(MismatchKind.Unknown, each.Layout.Shape, unknown));
            }
        }
    }

    /// <summary>The replicas index the stored JSON, which keeps its format until the deployment ends.</summary>
    private static void RequireUnchangedValues(DeclaredIndex index, Rows rows)
    {
        if (!index.CanRewriteIn(rows) && index.MisfitsIn(rows).FirstOrDefault() is { } key)
        {
            throw new StateFormatException(
                $"An upgrade changes the value of {index.Format.Name}[{key}] in {index.Title}. Add that index in the "
                + "next deployment.");
        }
    }
}
