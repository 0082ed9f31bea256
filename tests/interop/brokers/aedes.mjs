// SPDX-License-Identifier: MIT
// Runs aedes on a port of the loopback: node aedes.mjs DIRECTORY PORT, where that is installed.
import { createServer } from 'node:net'
import { createRequire } from 'node:module'
import { pathToFileURL } from 'node:url'

const require = createRequire(process.argv[2] + '/')
const { Aedes } = await import(pathToFileURL(require.resolve('aedes')).href)
const aedes = await Aedes.createBroker()
createServer(aedes.handle.bind(aedes)).listen(Number(process.argv[3]), '127.0.0.1')
