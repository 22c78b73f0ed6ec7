namespace Synod.Node.Backup;

/// <summary>The objects and keys whose content a backup or a restore lacks.</summary>
internal sealed class LostContent
{
    /// <summary>Begins the name of a key. The name of an object begins with its bucket, which has no space.</summary>
    public const string KeyPrefix = "the key ";

    private const int NamesMax = 10_000;

    private readonly SortedSet<string> _names = new(StringComparer.Ordinal);
    private bool _hasMore;

    public IEnumerable<string> Names => _names;

    /// <summary>The line for the operator; null if nothing is lost.</summary>
    public string? Warning => _names.Count == 0 ? null
        : $"these {Kinds} lack content, so replace or delete them: {string.Join(", ", _names)}"
            + (_hasMore ? ", and more" : "");

    private string Kinds => _names.Count(static name => name.StartsWith(KeyPrefix, StringComparison.Ordinal)) switch
    {
        0 => "S3 objects",
        var keys when keys == _names.Count => "keys",
        _ => "keys and S3 objects",
    };

    public void Add(string name)
    {
        if (_names.Count < NamesMax)
        {
            _names.Add(name);
        }
        _hasMore |= !_names.Contains(name);
    }
}
