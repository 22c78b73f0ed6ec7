using Synod.Contracts.Typed;

namespace Synod.TypedState.Tests.Histories;

/// <summary>Deploys five versions in a row, in the ways that an operator can choose.</summary>
internal sealed class History
{
    private const int Deployments = 5;

    private readonly List<Application> _released = [];
    private readonly Random _random;
    private readonly Developer _developer;
    private readonly JudgedCluster _cluster;

    public History(int seed, List<string> trace)
    {
        _random = new(seed);
        _developer = new(_random);
        _cluster = new(new(new([])), _random, trace);
    }

    private static IEnumerable<int> Members => Enumerable.Range(0, JudgedCluster.Members);

    public void Play()
    {
        Work(_random.Next(12));
        _released.Add(_cluster.Versions[0]);
        for (var count = 0; count < Deployments; count++)
        {
            var design = _released[^1].Design;
            if (_random.Next(3) == 0)
            {
                RollBack();
                design = _random.Next(3) == 0 ? design : _developer.Withdraw(design, _cluster.Model.Agreed);
            }
            if (_random.Next(3) == 0)
            {
                Deploy(new(_developer.Break(design)));
            }
            design = _developer.Next(design);
            Deploy(new(_random.Next(4) == 0 ? _developer.Next(design) : design)); // Some versions are skipped.
        }
    }

    private void RollBack()
    {
        var target = _random.Pick(_released.SkipLast(1).TakeLast(2).DefaultIfEmpty(_released[0]));
        Roll(target, JudgedCluster.Members);
    }

    private void Deploy(Application version)
    {
        CompareShapes(version, _released[^1]);
        // A member that is left out, for example because it is down, keeps its version into the next deployment.
        var isAdmitted = _random.Next(5) == 0 ? RestartAll(version) : Roll(version, _random.Next(1, 5));
        if (isAdmitted)
        {
            _released.Add(version);
        }
    }

    private static void CompareShapes(Application version, Application released)
    {
        var model = new PageModel(released.Design, members: 2);
        model.Admit(0, released.Design);
        var broken = model.Judge(1, version.Design);
        var conflicts = version.Shape.ConflictsWith(StateShape.Parse(released.Shape.ToString()));
        Assert.True(
            broken is null == (conflicts.Count == 0),
            $"{version.Design}\nafter {released.Design}:\n{broken}{string.Join('\n', conflicts)}");
    }

    private bool Roll(Application version, int count)
    {
        var isAdmitted = false;
        foreach (var member in Members.OrderBy(_ => _random.Next()).Take(count))
        {
            var before = _cluster.Versions[member];
            if (!Start(member, version))
            {
                Assert.True(Start(member, before), "The rollback of a refused version has failed.");
                break;
            }
            isAdmitted = true;
        }
        return isAdmitted;
    }

    private bool RestartAll(Application version)
    {
        var before = _cluster.Versions.ToArray();
        var isAdmitted = Members.Select(member => _cluster.Start(member, version)).ToList().Contains(true);
        Assert.All(Members, member => Assert.True(_cluster.Start(member, isAdmitted ? version : before[member])));
        Work(4);
        return isAdmitted;
    }

    private bool Start(int member, Application version)
    {
        var other = _random.Pick(Members.Except([member]));
        switch (_random.Next(3))
        {
            case 0:
                _cluster.Execute(other, beforeCommit: () => _cluster.Start(member, version));
                break;
            case 1:
                _cluster.StartDuringCommand(member, version, other);
                break;
            default:
                _cluster.Start(member, version);
                break;
        }
        _cluster.Start(other, _cluster.Versions[other]); // Its upkeep runs again after each registration.
        Work(_random.Next(6));
        if (_cluster.Model.IsRunning(member) && _random.Next(2) == 0)
        {
            _cluster.StoreConversions(member);
        }
        return _cluster.Model.IsRunning(member);
    }

    private void Work(int steps)
    {
        for (; steps > 0; steps--)
        {
            var member = _random.Pick(Members.Where(_cluster.Model.IsRunning));
            switch (_random.Next(20))
            {
                case 0:
                    _cluster.ExportAndImport(member);
                    break;
                case < 4:
                    _cluster.Ask(member);
                    break;
                default:
                    _cluster.Execute(member);
                    break;
            }
        }
    }
}
