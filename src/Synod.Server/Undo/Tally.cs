namespace Synod.Server.Undo;

/// <summary>Counts names by their verdict, and keeps the first ones of each as examples.</summary>
internal sealed class Tally
{
    private const int ExamplesMax = 3;

    private readonly Group?[] _groups = new Group?[Enum.GetValues<Verdict>().Length];

    public IEnumerable<Group> Groups => _groups.OfType<Group>();

    public long Writes => Groups.Where(static group => IsWrite(group.Verdict)).Sum(static group => group.Count);

    public static bool IsWrite(Verdict verdict) => verdict is Verdict.Create or Verdict.Replace or Verdict.Delete;

    public void Add(Verdict verdict, byte[] name, string? message = null)
    {
        var group = _groups[(int)verdict] ??= new Group(verdict);
        if (group.Count++ < ExamplesMax)
        {
            group.Examples.Add((name, message));
        }
    }

    public sealed class Group(Verdict verdict)
    {
        public Verdict Verdict => verdict;

        public long Count { get; set; }

        public List<(byte[] Name, string? Message)> Examples { get; } = [];
    }
}
