using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Exports;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Catalogs;

/// <summary>
/// Replaces the stored JSON of a row that stops the <see cref="ContractMove"/>. No type checks the value, because no
/// version is admitted. The next admission tries the row like any other.
/// </summary>
internal static class RowRepair
{
    public const string Advice = " While all members are refused, synod rows put can correct the stored JSON of a row.";

    /// <summary>Whether each member is refused, and none can return to a version with the contract.</summary>
    public static bool IsPossibleIn(Rows rows) => rows.Of(RowKey.Instances).Count > 0
        && InstanceShape.AllIn(rows).All(static each => each.Shape is { IsRefused: true, Before: var before }
            && !Array.Exists(before ?? [], static table => table.HasContract));

    /// <summary>The row keeps its format, so the upgrades of the refused version stay undecided.</summary>
    /// <exception cref="StateFormatException">The line has another format.</exception>
    public static void Store(ExportedRow line, Row stored, UnitOfWork work)
    {
        if ((line.Format ?? stored.Upgrades) != stored.Upgrades)
        {
            throw new StateFormatException($"{line.Key} is stored in format {stored.Upgrades}. Export it again.");
        }
        work.Scan(new(RowKey.Instances)); // Otherwise the row could arrive after an admission.
        work.Put(line.Key, new Row(RowText.BytesOf(RowText.Parse(line.Json)), stored.Upgrades));
    }
}
