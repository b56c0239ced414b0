package main

var backupFields = []field{
	{path: "network.backup_to", long: "backup-to", usage: "back up continuously to s3://BUCKET/PREFIX or s3://KEY@HOST/BUCKET/PREFIX; an empty value stops the backup"},
	{path: "network.backup_secret", long: "backup-secret", usage: "name of the secret that contains the S3 credentials for --backup-to"},
	{path: "network.backup_recipients", long: "backup-recipient", form: asWords, usage: "age public keys for which the backup is encrypted, comma-separated"},
	{path: "network.backup_keep", long: "backup-keep", form: asSeconds, usage: "how far back the backup can be restored, such as 30d; 0 uses the default, 7 days"},
}
