using Synod.Engine.Lifecycle;
using Synod.Node.Backup;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Node.Stores.Registers;

/// <summary>The files of the leaderless key-value store.</summary>
internal sealed class RegisterKind : StoreKind
{
    public static RegisterPlace Place { get; } = new(StoreName.Registers, "registers");

    public override IEnumerable<string> Entries => Place.Entries;

    public override bool Includes(StoreName store) => store == Place.Store;

    public override IEnumerable<StoreName> FindIn(IFileSystem files, string root) =>
        Place.IsIn(files, root) ? [Place.Store] : [];

    public override void Restore(StoreName store, ArchiveReader archive, NewDirectory directory) =>
        Place.AddTo(directory, files =>
        {
            for (; archive.Kind is RegisterRecords.Several or RegisterRecords.Replaced; archive.Next())
            {
                if (archive.Kind == RegisterRecords.Replaced)
                {
                    RegisterRecords.ReadReplaced(archive, key => files.Add(key.Span, default));
                }
                else
                {
                    RegisterRecords.Read(archive, register =>
                    {
                        if (register.Date != 0)
                        {
                            directory.RequireFormat(DirectoryText.GateFormat);
                        }
                        files.Add(register.Key.Span, register.State, register.Date);
                    });
                }
            }
            files.Finish(RegisterRecords.ReadRound(archive, directory.Bump, directory.OwnEpoch));
        });

    /// <summary>Without the change function, the versions inside of payloads stay.</summary>
    public override Task RecoverAsync(Recovery recovery, IReadOnlyList<(StorePlan Plan, IDataFiles Files)> code)
    {
        Place.Recover(recovery, code is [(RegisterPlan plan, _)] ? plan.Options.Function : null);
        return Task.CompletedTask;
    }
}

internal sealed class RegisterPlan(RegisterHostOptions options) : StorePlan(RegisterKind.Place.Store)
{
    public RegisterHostOptions Options => options;

    public override async Task<IHostedStore> OpenAsync(StoreContext context, CancellationToken cancellation)
    {
        const string Part = "registers";
        var ledger = context.Limits.Ledger;
        // The registers also get what the other stores leave, so a lower quota of the keys gives them more.
        var data = ledger.ClaimData(Part, ledger.MemoryBytes / 5, ledger.MemoryBytes);
        var shares = new RegisterShares(Part, data, options.Limits, context.Limits);
        // The values that transactions hold have the same limit as the requests.
        ledger.Reserve(Part, "transactions", shares.RequestBytesMax, shares.RequestBytesMax);
        return await RegisterHost.OpenAsync(options, RegisterKind.Place, shares, context, cancellation);
    }
}
