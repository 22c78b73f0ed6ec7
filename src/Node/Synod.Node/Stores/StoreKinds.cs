using Synod.Engine.Lifecycle;
using Synod.Node.Stores.Blobs;
using Synod.Node.Stores.Groups;
using Synod.Node.Stores.Keys;
using Synod.Node.Stores.Registers;
using Synod.Storage.Disks;

namespace Synod.Node.Stores;

/// <summary>The only list of stores. All other code loops over it.</summary>
internal static class StoreKinds
{
    /// <summary>In the order in which a node opens them.</summary>
    public static IEnumerable<StoreKind> All { get; } =
        [new KeysKind(), new GroupKind(), new RegisterKind(), new BlobKind()];

    /// <summary>Returns null for a store that this version does not know.</summary>
    public static StoreKind? Of(StoreName store) => All.FirstOrDefault(kind => kind.Includes(store));

    /// <summary>Whether two stores would share their links or their directory.</summary>
    public static bool Collide(StoreName one, StoreName other) =>
        one.Number == other.Number || (one.Text == other.Text && Of(one) == Of(other));

    public static IEnumerable<StoreName> FindIn(IFileSystem files, string root) =>
        files.IsInMemory ? [] : All.SelectMany(kind => kind.FindIn(files, root));

    /// <inheritdoc cref="StoreKind.OwnDirectories"/>
    public static List<string> OwnDirectories(IFileSystem files, string root) =>
        files.IsInMemory ? [] : [.. All.SelectMany(kind => kind.OwnDirectories(files, root))];
}
