namespace Synod.Node.Backup;

/// <summary>The objects whose content a backup or a restore lacks.</summary>
internal sealed class LostContent
{
    private const int NamesMax = 10_000;

    private readonly SortedSet<string> _names = new(StringComparer.Ordinal);
    private bool _hasMore;

    public IEnumerable<string> Names => _names;

    /// <summary>The line for the operator; null if nothing is lost.</summary>
    public string? Warning => _names.Count == 0 ? null
        : $"these S3 objects lack content, so replace or delete them: {string.Join(", ", _names)}"
            + (_hasMore ? ", and more" : "");

    public void Add(string name)
    {
        if (_names.Count < NamesMax)
        {
            _names.Add(name);
        }
        _hasMore |= !_names.Contains(name);
    }
}
