using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Contract;
using Synod.TypedState.Indexes;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Catalogs;

/// <summary>Tries a version on all rows before its <see cref="Admission"/>, because upgrades are code.</summary>
internal sealed class RowTrial
{
    /// <summary>For each index and value, the row that was last seen with it.</summary>
    private readonly SortedDictionary<RowKey, (RowKey Key, ulong Stamp)> _holders = [];

    /// <summary>A registration runs again after a conflict, and must then be quick.</summary>
    private ulong _triedUpTo;

    /// <summary>Other writers yield to a repeated registration, so only the next one looks for a repair.</summary>
    private string? _problem;

    /// <param name="work">Has the types.</param>
    /// <param name="rows">The state with the records of the admission.</param>
    /// <param name="isNew">Whether it is the newest version, which must know every property.</param>
    /// <returns>The first problem, or null.</returns>
    public string? Run(UnitOfWork work, Rows rows, bool isNew) => _problem ??= FindProblem(work, rows, isNew);

    private string? FindProblem(UnitOfWork work, Rows rows, bool isNew)
    {
        var codec = new RowCodec(rows, work.Json) { IsTrial = true };
        RowKey tried = default;
        try
        {
            foreach (var format in work.Schema.Formats.Where(static each => each.Table != RowKey.Answers))
            {
                work.Scan(new(format.Table)); // Otherwise a row could arrive between the trial and the admission.
                // Otherwise each index would convert all rows again to find its misfits.
                var misfits = work.Schema.Indexes
                    .Where(index => _triedUpTo == 0 && index.Format.Name == format.Name && index.MayHaveMisfitsIn(rows))
                    .Select(static index => new IndexTrial(index, [])).ToList();
                var untried = rows.Of(format.Table).WrittenAfter(_triedUpTo);
                foreach (var (name, row) in untried.Where(entry => (format.Part ?? entry.Key) == entry.Key))
                {
                    tried = new(format.Table, name);
                    Try(tried, row, format, misfits);
                }
                misfits.ForEach(each => each.Index.KeepMisfits(rows.Of(format.Table), RowTree.Of(each.Misfits)));
            }
            Array.ForEach(work.Schema.Indexes, index => RequireUnchangedValues(index, rows));
            foreach (var index in work.Schema.Indexes.Where(static each => each.Definition.Kind == IndexKind.Unique))
            {
                RequireUniqueValues(index, rows, codec, work.Json);
            }
        }
        catch (StateFormatException e)
        {
            return e.Message;
        }
#pragma warning disable CA1031 // A converter can throw anything, and its exception does not name the row.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return $"{tried} cannot be read: {e.Message}";
        }
        _triedUpTo = rows.Revision;
        return null;

        void Try(RowKey key, Row row, RowFormat format, List<IndexTrial> misfits)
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
            var isConverted = HasConversionAfter(format, row.Upgrades);
            var takesWayBack = HasConversionAfter(format, rules.Written);
            if (!isConverted && !takesWayBack && misfits.Count == 0)
            {
                return;
            }
            var own = new Row(work.Json.Write(value, format.Type), format.Version);
            if (isConverted)
            {
                RequireRoom(key, own);
            }
            if (takesWayBack)
            {
                var isSource = row.Upgrades == rules.Written && own.Json.AsSpan().SequenceEqual(json);
                codec.Write(key, format, own.Json, isSource ? row.Json : null);
            }
            foreach (var (index, found) in misfits)
            {
                if (index.Definition.ValuesOf(row) != index.Definition.ValuesOf(own))
                {
                    found.Add((key.Key, row));
                }
            }
        }
    }

    /// <summary>The index is built after the admission, when a rollback may no longer be possible.</summary>
    private void RequireUniqueValues(DeclaredIndex index, Rows rows, RowCodec codec, StateJson json)
    {
        if (index.ExistsIn(rows) && !index.MisfitsIn(rows).Any())
        {
            return;
        }
        var format = index.Format;
        foreach (var (name, row) in rows.Of(format.Table).WrittenAfter(_triedUpTo))
        {
            var key = new RowKey(format.Table, name);
            var read = new Row(json.Write(codec.ValueOf(key, row, format), format.Type), format.Version);
            var entry = new RowKey(index.Definition.Name, index.Definition.ValuesOf(read));
            if (!IndexValue.HasNull(entry.Key) && _holders.TryGetValue(entry, out var holder) && holder.Key != key
                && rows.StampOf(holder.Key) == holder.Stamp)
            {
                throw new StateFormatException(
                    $"{key} cannot have the same {index.Definition.Properties} as {holder.Key}. Correct one of them "
                    + "before you add the unique index.");
            }
            _holders[entry] = (key, row.Stamp);
        }
    }

    private static bool HasConversionAfter(RowFormat format, uint version) =>
        format.Upgrades.Skip((int)version).Any(static each => RowUpgrade.ShapeOf(each).IsFunction);

    /// <summary>The end of the deployment stores the converted row. If that failed, all later rows would wait.</summary>
    private static void RequireRoom(RowKey key, Row converted)
    {
        if (TransactionBuilder.BytesOf([(key, converted)]) is > TransactionBuilder.WritesBytesMax and var bytes)
        {
            throw new StateFormatException(
                $"{key} would have {bytes} bytes after its conversion, and the limit is "
                + $"{TransactionBuilder.WritesBytesMax}. Split it into several rows first.");
        }
    }

    private static void RefuseUnknown(RowKey key, byte[] json, TableRules rules)
    {
        foreach (var each in rules.IsComplete(json) ? [] : rules.Own.Layout.ObjectsIn(RowText.Parse(json)))
        {
            if (each.UnknownNames.Find(static name => !PropertyRemoval.IsHidden(name)) is { } unknown)
            {
                throw RowCodec.Unreadable(key, new(MismatchKind.Unknown, each.Layout.Shape, unknown));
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

    private sealed record IndexTrial(DeclaredIndex Index, List<(string Key, Row Row)> Misfits);
}
