// A replicated counter. The network loses, duplicates and reorders messages. Each slot of the log is one instance of
// basic Paxos. A replica proposes a number in one slot until that slot is decided, so no number is chosen twice.
using System.Globalization;
using Synod.Paxos;

const int StepsMax = 1_000_000;

var random = new Random(args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 1);
var cluster = Configuration.OfMajority(3);
var network = new List<Packet>();
var replicas = cluster.Voters.Select(self => new Replica(self, cluster, network.Add)).ToArray();
int[][] numbers = [[1, 2, 3], [10, 20], [100]];
foreach (var (replica, own) in replicas.Zip(numbers))
{
    replica.Numbers.AddRange(own);
}

for (var step = 0; step < StepsMax && !IsDone(); step++)
{
    var isTimeout = random.Next(40) == 0;
    if (isTimeout || network.Count == 0)
    {
        replicas[random.Next(replicas.Length)].Begin();
        continue;
    }
    var index = random.Next(network.Count);
    var packet = network[index];
    var arrivesAgain = random.Next(10) == 0;
    if (!arrivesAgain)
    {
        network.RemoveAt(index);
    }
    var isLost = random.Next(10) == 0;
    if (!isLost)
    {
        replicas[cluster.PlaceOf(packet.To)].Receive(packet.Slot, packet.Message);
    }
}

foreach (var replica in replicas)
{
    Console.WriteLine($"{replica.Self}: {string.Join(" + ", replica.Applied)} = {replica.Applied.Sum()}");
}
var haveSameLog = replicas.All(replica => replica.Applied.SequenceEqual(replicas[0].Applied));
var isComplete = replicas[0].Applied.Sum() == numbers.Sum(own => own.Sum());
return haveSameLog && isComplete ? 0 : 1;

bool IsDone() => replicas.All(replica => replica.Numbers.Count == 0 && replica.Slot == replicas[0].Slot);
