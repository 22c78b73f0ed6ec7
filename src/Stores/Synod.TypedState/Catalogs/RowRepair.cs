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

    public const string ShownAsStored =
        "The cluster refuses this version, so each row is shown as it is stored. The health check names a wrong one.";

    /// <summary>Whether each member is refused, and none can return to a version with the contract.</summary>
    public static bool IsPossibleIn(Rows rows) => rows.Of(RowKey.Instances).Count > 0
        && InstanceShape.AllIn(rows).All(static each => each.Shape is { IsRefused: true, Before: var before }
            && !Array.Exists(before ?? [], static table => table.HasContract));

    /// <summary>Whether an edit of the table is a repair. An admitted type checks its edits as usual.</summary>
    public static bool AppliesTo(RowFormat format, StateJson json, Rows rows) =>
        IsPossibleIn(rows) && !Catalog.HasAdmitted(format, json, rows);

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
        StoreOutlines(RowExport.FormatOf(work.Machine, line.Key)!.Name, stored, work);
    }

    /// <summary>
    /// Only its stamp shows that a row is older than all shapes, so that each of its values can be data. Shapes without
    /// roles keep that fact. Otherwise the move would discard the values that a later version has calculated.
    /// </summary>
    private static void StoreOutlines(string table, Row replaced, UnitOfWork work)
    {
        var stored = TableShape.StampedIn(work.Rows, table).ToList();
        if (stored is [] || stored.Exists(each => each.Stamp <= replaced.Stamp)
            || work.Rows.Find(Catalog.KeyOf(table)) is not null)
        {
            return;
        }
        var announced = InstanceShape.AllIn(work.Rows).SelectMany(static each => each.Shape.Admitted ?? []);
        var outlines = from shape in stored.Select(static each => each.Shape).Concat(announced)
                       where shape.Name == table && Array.Exists(shape.Values, static value => value.IsCalculated)
                       select shape.WithoutRoles();
        foreach (var outline in outlines.DistinctBy(static each => each.Place))
        {
            if (work.Find(outline.Place) is null)
            {
                work.Put(outline.Place, ShapeJson.RowOf(outline));
            }
        }
    }
}
