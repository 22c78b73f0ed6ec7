namespace Synod.Objects.RocksDb;

/// <summary>
/// Turns damage that RocksDB reports into an <see cref="InvalidDataException"/>, for this call and all later ones.
/// RocksDB finds a damaged block only when it reads the block, so a file tells the next start about it.
/// </summary>
internal sealed class DamageGuard(string directory)
{
    private readonly string _note = Path.Combine(directory, "DAMAGED");
    private volatile string? _damage;

    /// <summary>Other errors, such as a full disk or a missing permission, must not cause a refill.</summary>
    public static bool IsDamage(RocksDbException error) =>
        error.Message.StartsWith("Corruption", StringComparison.Ordinal)
        || error.Message.Contains("No such file", StringComparison.Ordinal);

    /// <summary>Throws if the directory must not be opened.</summary>
    public void CheckDirectory()
    {
        if (File.Exists(_note))
        {
            throw Describe($"{File.ReadAllText(_note)} (delete {_note} to use the rest of it)");
        }
        // RocksDB would create an empty database, and delete the tables.
        if (!File.Exists(Path.Combine(directory, "CURRENT")) && Directory.EnumerateFiles(directory, "*.sst").Any())
        {
            throw Describe("the file CURRENT is missing");
        }
    }

    /// <summary>Runs a call of RocksDB.</summary>
    public T Run<T>(Func<T> call)
    {
        if (_damage is { } known)
        {
            throw Describe(known);
        }
        try
        {
            return call();
        }
        catch (RocksDbException error) when (IsDamage(error))
        {
            if (Interlocked.Exchange(ref _damage, error.Message) is null)
            {
                File.WriteAllText(_note, error.Message);
            }
            throw Describe(error.Message);
        }
    }

    /// <summary>Runs a call of RocksDB without a result.</summary>
    public void Run(Action call) => Run(() =>
    {
        call();
        return true;
    });

    public InvalidDataException Describe(string damage) => new($"The database in {directory} is damaged: {damage}.");
}
