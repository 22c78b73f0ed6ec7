using Synod.Contracts.Typed;
using Synod.TypedState.Commands;

namespace Synod.TypedState.Exports;

/// <summary>Adds or overwrites a row, as <c>synod rows import --overwrite</c> does.</summary>
internal sealed class ImportWork(ExportedRow row) : IWork
{
    public string Name => nameof(ImportWork);

    public object? Run(ContractState machine, UnitOfWork work)
    {
        if (!GivenRow.IsUntouched(row, work) && GivenRow.Of(row, work) is var given && !given.EqualsPresent())
        {
            given.Store(isEdit: false);
        }
        return null;
    }
}
