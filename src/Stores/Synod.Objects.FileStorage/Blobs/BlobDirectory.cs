using System.Globalization;

namespace Synod.Objects.FileStorage.Blobs;

/// <summary>
/// A directory with the blobs of a database. ZODB has two layouts: <c>bushy</c> has a directory for each byte of an
/// object's number, and the older <c>lawn</c> has one for each object.
/// </summary>
internal sealed class BlobDirectory
{
    private const string MarkerName = ".layout";
    private const string Bushy = "bushy";
    private const string Lawn = "lawn";
    private const string TemporaryName = "tmp";

    private readonly string _path;
    private readonly bool _isBushy;

    private BlobDirectory(string path, bool isBushy) => (_path, _isBushy) = (path, isBushy);

    /// <summary>Opens a directory of ZODB. The file <c>.layout</c> or its content tells the layout.</summary>
    /// <exception cref="FileStorageException">The directory has an unknown layout.</exception>
    public static BlobDirectory Open(string path)
    {
        var marker = Path.Combine(path, MarkerName);
        // Object 0 is the root, which is no blob. So only the bushy layout has this directory.
        var layout = File.Exists(marker) ? File.ReadAllText(marker).Trim()
            : Directory.Exists(Path.Combine(path, "0x00", "0x00")) ? Bushy : Lawn;
        return layout is Bushy or Lawn
            ? new BlobDirectory(path, layout == Bushy)
            : throw new FileStorageException($"the blob directory {path} has the unknown layout \"{layout}\"");
    }

    /// <summary>Creates a directory with the layout <c>bushy</c>, or continues with one.</summary>
    /// <exception cref="FileStorageException">The directory has another layout.</exception>
    public static BlobDirectory Create(string path)
    {
        Directory.CreateDirectory(Path.Combine(path, TemporaryName)); // ZODB expects it.
        var marker = Path.Combine(path, MarkerName);
        if (!File.Exists(marker))
        {
            File.WriteAllText(marker, Bushy);
        }
        var created = Open(path);
        return created._isBushy ? created
            : throw new FileStorageException($"the blob directory {path} has the layout \"{Lawn}\"; use a new one");
    }

    /// <summary>The file of a blob's revision.</summary>
    /// <param name="oid">The object.</param>
    /// <param name="tid">The transaction.</param>
    public string PathOf(ulong oid, ulong tid)
    {
        var name = $"{NameOf(tid)}.blob";
        if (!_isBushy)
        {
            return Path.Combine(_path, NameOf(oid), name);
        }
        var digits = oid.ToString("x16", CultureInfo.InvariantCulture);
        return Path.Combine([_path, .. digits.Chunk(2).Select(static pair => $"0x{new string(pair)}"), name]);
    }

    /// <summary>An even number of hexadecimal digits, with at most one zero in front, as ZODB writes numbers.</summary>
    private static string NameOf(ulong number)
    {
        var digits = number.ToString("x", CultureInfo.InvariantCulture);
        return digits.Length % 2 == 0 ? $"0x{digits}" : $"0x0{digits}";
    }
}
